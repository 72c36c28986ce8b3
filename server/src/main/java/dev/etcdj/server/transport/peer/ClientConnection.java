package dev.etcdj.server.transport.peer;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// One client connection, which carries one request at a time.
final class ClientConnection extends ChannelInboundHandlerAdapter {
  /// The connection closed before any byte of the request was written.
  static final class NotSent extends IOException {
    private static final long serialVersionUID = 1L;

    NotSent() {
      super("connection closed by the peer before the request was sent");
    }
  }

  private final Consumer<ClientConnection> forget;
  // Set before the connection is handed to anyone.
  private volatile @Nullable Channel channel;

  // Event loop only. With TLS a channel stays active for a while after its close has begun.
  private boolean reusable = true;
  private @Nullable CompletableFuture<PeerClient.Response> pending;
  private int maxBytes;
  private @Nullable HttpResponse head;

  /// It grows by adding buffers, so a long response is not copied for each piece.
  private ByteString.Output body = ByteString.newOutput();

  /// Whether a single keepalive has opened or used it. Event loop only.
  boolean servesKeepalives;

  /// @param forget called when the connection has closed
  ClientConnection(Consumer<ClientConnection> forget) {
    this.forget = forget;
  }

  void setUp(Channel opened) {
    channel = opened;
    opened.pipeline().addLast(new HttpClientCodec()).addLast(this);
  }

  boolean isOpen() {
    Channel opened = channel;
    return reusable && opened != null && opened.isActive();
  }

  void close() {
    reusable = false;
    Channel opened = channel;
    if (opened != null) {
      opened.close();
    }
  }

  /// Sends a request, or the head of one whose body follows on the channel, and collects the
  /// answer. Any thread; the connection must be idle.
  CompletableFuture<PeerClient.Response> send(HttpRequest request, int maxResponseBytes) {
    CompletableFuture<PeerClient.Response> answer = new CompletableFuture<>();
    Channel opened = Objects.requireNonNull(channel);
    opened
        .eventLoop()
        .execute(
            () -> {
              if (!opened.isActive()) {
                ReferenceCountUtil.release(request);
                answer.completeExceptionally(new NotSent());
                return;
              }
              pending = answer;
              maxBytes = maxResponseBytes;
              head = null;
              body = ByteString.newOutput();
              opened
                  .writeAndFlush(request)
                  .addListener(
                      done -> {
                        if (!done.isSuccess()) {
                          fail(done.cause());
                          opened.close();
                        }
                      });
            });
    return answer;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) throws IOException {
    try {
      if (message instanceof HttpResponse response) {
        if (response.decoderResult().isFailure()) {
          fail(new IOException("answer is no HTTP"));
          ctx.close();
          return;
        }
        head = response;
      }
      if (message instanceof HttpContent piece) {
        content(ctx, piece);
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  private void content(ChannelHandlerContext ctx, HttpContent piece) throws IOException {
    if (piece.decoderResult().isFailure()) {
      fail(new IOException("the response is incomplete", piece.decoderResult().cause()));
      ctx.close();
      return;
    }
    ByteBuf bytes = piece.content();
    int length = bytes.readableBytes();
    if (length > maxBytes - body.size()) {
      fail(new IOException("answer is longer than " + maxBytes + " bytes"));
      ctx.close();
      return;
    }
    bytes.readBytes(body, length);
    HttpResponse answered = head;
    if (piece instanceof LastHttpContent && answered != null) {
      finish(ctx, answered);
    }
  }

  private void finish(ChannelHandlerContext ctx, HttpResponse answered) {
    CompletableFuture<PeerClient.Response> answer = pending;
    pending = null;
    byte[] whole = body.toByteString().toByteArray();
    // An idle connection must not keep the buffers of its last response.
    body = ByteString.newOutput();
    if (!HttpUtil.isKeepAlive(answered)) {
      reusable = false;
      ctx.close();
    }
    if (answer != null) {
      answer.complete(new PeerClient.Response(answered.status().code(), answered.headers(), whole));
    }
  }

  /// Runs `task` on the connection's event loop after a delay.
  Future<?> after(long nanos, Runnable task) {
    return Objects.requireNonNull(channel).eventLoop().schedule(task, nanos, TimeUnit.NANOSECONDS);
  }

  private void fail(Throwable cause) {
    CompletableFuture<PeerClient.Response> answer = pending;
    pending = null;
    if (answer != null) {
      answer.completeExceptionally(cause);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    forget.accept(this);
    fail(new IOException("connection closed by the peer"));
    ctx.fireChannelInactive();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    fail(cause);
    ctx.close();
  }
}
