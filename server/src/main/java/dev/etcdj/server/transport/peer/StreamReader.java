package dev.etcdj.server.transport.peer;

import dev.etcdj.raft.message.Message;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.timeout.ReadTimeoutException;
import io.netty.handler.timeout.ReadTimeoutHandler;
import io.netty.util.ReferenceCountUtil;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Keeps one stream to a peer open for reading: dials, reads until it breaks, dials again after a
/// pause, with the peer's next URL. Everything but [#start] and [#stop] runs on one event loop.
final class StreamReader {
  /// Short, because the next attempt tells whether the peer's process has ended.
  private static final long FIRST_REDIAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  static final long REDIAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /// After this many responses of 404 the reader dials again, because the address may be outdated.
  static final int MAX_REQUESTS_PER_CONNECTION = 20;

  private static final String CLOSED = "closed by the peer";
  private static final int MAX_LINE_BYTES = 4 << 10;
  private static final int MAX_HEADER_BYTES = 16 << 10;
  private static final int MAX_PIECE_BYTES = 64 << 10;

  private final StreamKind kind;
  private final RemotePeer peer;
  private final PeerContext context;
  private final EventLoop loop;

  private boolean stopped;
  private @Nullable Channel channel;
  private @Nullable URI url;
  private boolean established;

  StreamReader(StreamKind kind, RemotePeer peer, PeerContext context) {
    this.kind = kind;
    this.peer = peer;
    this.context = context;
    this.loop = context.dialer().nextLoop();
  }

  /// Begins to dial. Any thread; once.
  void start() {
    loop.execute(this::dial);
  }

  /// Closes the stream for good. Any thread.
  void stop() {
    loop.execute(
        () -> {
          stopped = true;
          if (channel != null) {
            channel.close();
          }
        });
  }

  private void dial() {
    if (stopped) {
      return;
    }
    URI target = peer.urls().current();
    url = target;
    context
        .dialer()
        .dial(target, loop, this::setUp)
        .whenComplete(
            (opened, failure) -> {
              if (failure != null) {
                loop.execute(() -> failed(failure));
              }
            });
  }

  private void failed(Throwable dialling) {
    // One of several URLs may be wrong while the peer is read from another.
    if (Dialer.isRefused(dialling) && peer.activeSince() == 0) {
      context.events().gone(peer.id());
    }
    broken(String.valueOf(dialling.getMessage()));
  }

  private void setUp(Channel opened) {
    channel = opened;
    // The timeout stands before TLS, so that the bytes of a slow handshake count as progress.
    opened
        .pipeline()
        .addFirst(
            new ReadTimeoutHandler(context.dialer().timeouts().readNanos(), TimeUnit.NANOSECONDS))
        .addLast(new HttpClientCodec(MAX_LINE_BYTES, MAX_HEADER_BYTES, MAX_PIECE_BYTES))
        .addLast(new Answer());
  }

  /// The connection or the attempt at one is over; the next attempt is due after the pause.
  private void broken(String reason) {
    channel = null;
    if (url != null) {
      peer.urls().failed(url);
      if (established) {
        context.client().order().streamClosed(url);
      }
    }
    long pause = established ? FIRST_REDIAL_NANOS : REDIAL_NANOS;
    if (established) {
      established = false;
      peer.readerDown(kind, reason);
    } else {
      peer.dialFailed(kind, reason);
    }
    if (!stopped) {
      loop.schedule(this::dial, pause, TimeUnit.NANOSECONDS);
    }
  }

  /// Sends the request, judges the answer, and hands the body's bytes to the decoder behind it.
  private final class Answer extends ChannelInboundHandlerAdapter {
    private String reason = CLOSED;

    /// Whether the last response says that the peer does not know this member yet.
    private boolean unknownToPeer;

    private int requests;

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
      if (stopped) {
        // It was stopped while it dialed, when there was no channel to close.
        ctx.close();
      } else {
        request(ctx);
      }
    }

    private void request(ChannelHandlerContext ctx) {
      requests++;
      DefaultFullHttpRequest request =
          new DefaultFullHttpRequest(
              HttpVersion.HTTP_1_1,
              HttpMethod.GET,
              "/raft/stream/" + kind.path() + "/" + Long.toHexString(context.identity().self()));
      if (url != null) {
        request.headers().set(HttpHeaderNames.HOST, Dialer.hostHeader(url));
      }
      context.identity().describe(request.headers());
      request.headers().set(PeerIdentity.RAFT_TO, Long.toHexString(peer.id()));
      ctx.writeAndFlush(request).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      if (message instanceof HttpResponse head) {
        answered(ctx, head);
      }
      if (message instanceof HttpContent piece) {
        content(ctx, piece);
      } else {
        ReferenceCountUtil.release(message);
      }
    }

    private void answered(ChannelHandlerContext ctx, HttpResponse head) {
      unknownToPeer = false;
      if (head.decoderResult().isFailure()) {
        reason = "answer is no HTTP";
        ctx.close();
        return;
      }
      int status = head.status().code();
      String version = head.headers().get(PeerIdentity.SERVER_VERSION);
      if (version != null && PeerIdentity.isTooOld(version)) {
        reason =
            "incompatible version: the peer runs etcd %s, and this member needs %s or later"
                .formatted(version, PeerIdentity.OLDEST_PEER_VERSION);
        ctx.close();
        return;
      }
      if (status == 200 && !established) {
        established = true;
        reason = CLOSED;
        context.client().order().streamOpened(Dialer.urlOf(ctx.channel()));
        ctx.pipeline().addLast(decoder()).addLast(new Sink());
        peer.readerUp(kind);
        return;
      }
      reason = "answered with status " + status;
      context.mismatches().check(head.headers(), String.valueOf(url));
      if (status == 410 && context.identity().isOwnCluster(head.headers())) {
        peer.removedByPeer();
      }
      unknownToPeer = status == 404 && context.identity().isOwnCluster(head.headers());
      if (!unknownToPeer) {
        ctx.close();
      }
    }

    /// A peer that starts responds with 404 for a while. A new connection for each attempt would
    /// make it compute TLS handshakes when it has the least CPU time to spare.
    private void requestAgain(ChannelHandlerContext ctx) {
      URI dialed = Dialer.urlOf(ctx.channel());
      peer.urls().failed(dialed);
      if (dialed.equals(peer.urls().current()) && requests < MAX_REQUESTS_PER_CONNECTION) {
        peer.dialFailed(kind, reason);
        loop.schedule(() -> request(ctx), REDIAL_NANOS, TimeUnit.NANOSECONDS);
      } else {
        ctx.close();
      }
    }

    private ChannelInboundHandlerAdapter decoder() {
      return switch (kind) {
        case MSGAPP -> new MsgAppDecoder(peer.id(), context.identity().self());
        case MESSAGE -> new MessageDecoder();
      };
    }

    private void content(ChannelHandlerContext ctx, HttpContent piece) {
      ByteBuf bytes = piece.content();
      if (established && bytes.isReadable()) {
        peer.metrics().receivedBytes(bytes.readableBytes());
        ctx.fireChannelRead(bytes);
      } else {
        piece.release();
      }
      if (piece instanceof LastHttpContent && unknownToPeer) {
        requestAgain(ctx);
      } else if (piece instanceof LastHttpContent) {
        ctx.close();
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
      ctx.fireChannelInactive();
      broken(reason);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      failed(ctx, cause);
    }

    private void failed(ChannelHandlerContext ctx, Throwable cause) {
      reason =
          cause instanceof ReadTimeoutException
              ? "read timed out"
              : String.valueOf(cause.getMessage());
      ctx.close();
    }

    /// Hands messages to the member, those of one read together.
    private final class Sink extends ChannelInboundHandlerAdapter {
      private final List<Message> read = new ArrayList<>();

      @Override
      public void channelRead(ChannelHandlerContext ctx, Object message) {
        boolean linkBeat =
            message instanceof Message.Heartbeat beat && beat.from() == 0 && beat.to() == 0;
        if (!linkBeat) {
          read.add((Message) message);
        }
      }

      @Override
      public void channelReadComplete(ChannelHandlerContext ctx) {
        if (read.isEmpty()) {
          return;
        }
        int refused;
        try {
          refused = read.size() - context.events().received(read);
        } finally {
          // The decoder completes one more read at the close, which must not repeat these messages.
          read.clear();
        }
        for (int i = 0; i < refused; i++) {
          peer.metrics().receiveFailed();
        }
      }

      @Override
      public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        failed(ctx, cause);
      }
    }
  }
}
