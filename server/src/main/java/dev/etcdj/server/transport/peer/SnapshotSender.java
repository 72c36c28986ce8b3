package dev.etcdj.server.transport.peer;

import dev.etcdj.core.snapshot.SnapshotSource;
import dev.etcdj.proto.text.ByteSizes;
import dev.etcdj.raft.message.Message;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import java.io.IOException;
import java.net.URI;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/// Sends the applied state to a peer in place of raft's snapshot message, on one thread per
/// transfer, and reports to raft how it ended. At most [#MAX_IN_FLIGHT] at a time (LIM-50); one
/// more is dropped and reported as failed.
final class SnapshotSender {
  static final int MAX_IN_FLIGHT = 16;
  private static final Logger log = LoggerFactory.getLogger(SnapshotSender.class);
  private static final long PROBE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

  /// The receiver reads everything again and makes it durable before it answers. It has this long,
  /// and a second for each [#BYTES_PER_ANSWER_SECOND].
  private static final long ANSWER_TIMEOUT_SECONDS = 600;

  private static final long BYTES_PER_ANSWER_SECOND = 10_000_000;

  private final PeerContext context;
  private final AtomicInteger inFlight = new AtomicInteger();

  SnapshotSender(PeerContext context) {
    this.context = context;
  }

  /// Begins a transfer. Never blocks.
  void send(RemotePeer peer, Message.InstallSnapshot message) {
    if (inFlight.incrementAndGet() > MAX_IN_FLIGHT) {
      inFlight.decrementAndGet();
      peer.metrics().sendFailed();
      context.events().unreachable(peer.id());
      context.events().snapshotSent(peer.id(), true);
      return;
    }
    takesPacked(peer)
        .thenCompose(
            packed ->
                packed ? context.events().openPackedSnapshot() : context.events().openSnapshot())
        .whenComplete((source, failure) -> start(peer, message, source, failure));
  }

  private void start(
      RemotePeer peer,
      Message.InstallSnapshot message,
      SnapshotSource source,
      Throwable openFailure) {
    try {
      Thread.ofPlatform()
          .daemon()
          .name("peer-snapshot-send")
          .start(() -> run(peer, message, source, openFailure));
    } catch (OutOfMemoryError noThread) {
      // Without a report, raft would send this follower nothing any more.
      run(peer, message, source, noThread);
    }
  }

  /// A peer that does not answer gets bbolt, which every peer takes.
  private CompletableFuture<Boolean> takesPacked(RemotePeer peer) {
    return context
        .client()
        .call(
            peer.urls().current(),
            "GET",
            RaftRoutes.PACKED_SNAPSHOT,
            new byte[0],
            context.identity()::describe,
            PROBE_TIMEOUT_NANOS,
            64 << 10)
        .handle((response, failure) -> failure == null && response.status() == 204);
  }

  private void run(
      RemotePeer peer,
      Message.InstallSnapshot message,
      SnapshotSource source,
      Throwable openFailure) {
    long began = context.nanoClock().getAsLong();
    peer.metrics().snapshotSending(1);
    URI url = peer.urls().current();
    boolean failed = true;
    try {
      if (openFailure != null) {
        throw new IOException("the snapshot could not be opened", openFailure);
      }
      failed = !transfer(peer, url, message, source);
    } catch (IOException | ExecutionException | TimeoutException | RuntimeException failure) {
      LoggingEventBuilder line =
          log.atWarn().addKeyValue("remote-peer-id", Long.toHexString(peer.id()));
      // A member that shuts down closes its store and event loops under the transfer.
      line = peer.isStopped() ? line.addKeyValue("error", "stopped") : line.setCause(failure);
      line.log("failed to send database snapshot");
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } finally {
      if (source != null) {
        source.close();
      }
      inFlight.decrementAndGet();
      peer.metrics().snapshotSending(-1);
      peer.metrics().snapshotSent(failed, context.nanoClock().getAsLong() - began);
      if (failed) {
        peer.failed(url);
      }
      context.events().snapshotSent(peer.id(), failed);
    }
  }

  private boolean transfer(
      RemotePeer peer, URI url, Message.InstallSnapshot message, SnapshotSource source)
      throws IOException, ExecutionException, TimeoutException, InterruptedException {
    boolean packed = source.bytes() == SnapshotSource.UNKNOWN_BYTES;
    LoggingEventBuilder line =
        log.atInfo()
            .addKeyValue("snapshot-index", source.metadata().index())
            .addKeyValue("remote-peer-id", Long.toHexString(peer.id()));
    (packed ? line.addKeyValue("packed", true) : withSize(line, source.bytes()))
        .log("sending database snapshot");
    ByteBuf envelope = Unpooled.buffer(1024);
    MessageEncoder.writePrefixed(
        new Message.InstallSnapshot(
            message.from(), message.to(), message.term(), source.metadata()),
        envelope);
    DefaultHttpRequest head =
        new DefaultHttpRequest(
            HttpVersion.HTTP_1_1,
            HttpMethod.POST,
            packed ? RaftRoutes.PACKED_SNAPSHOT : "/raft/snapshot");
    head.headers().set(HttpHeaderNames.HOST, Dialer.hostHeader(url));
    head.headers().set(HttpHeaderNames.CONTENT_TYPE, "application/octet-stream");
    if (packed) {
      HttpUtil.setTransferEncodingChunked(head, true);
    } else {
      HttpUtil.setContentLength(head, envelope.readableBytes() + source.bytes());
    }
    head.headers().set(HttpHeaderNames.CONNECTION, "close");
    context.identity().describe(head.headers());

    ClientConnection connection = new ClientConnection(any -> {});
    ChannelOutputStream.Gate gate = new ChannelOutputStream.Gate();
    Channel channel =
        context
            .dialer()
            .dial(
                url,
                context.dialer().nextLoop(),
                opened -> {
                  connection.setUp(opened);
                  opened.pipeline().addLast(gate);
                })
            .get();
    try {
      CompletableFuture<PeerClient.Response> answer = connection.send(head, 64 << 10);
      long bytes = writeBody(channel, gate, envelope, source, answer);
      long timeoutSeconds = ANSWER_TIMEOUT_SECONDS + bytes / BYTES_PER_ANSWER_SECOND;
      PeerClient.Response response = answer.get(timeoutSeconds, TimeUnit.SECONDS);
      int status = response.status();
      if (RaftRoutes.saysRemoved(response, context.identity())) {
        peer.removedByPeer();
      }
      withSize(
              log.atInfo()
                  .addKeyValue("snapshot-index", source.metadata().index())
                  .addKeyValue("remote-peer-id", Long.toHexString(peer.id())),
              bytes)
          .addKeyValue("status", status)
          .log(status == 204 ? "sent database snapshot" : "database snapshot was refused");
      return status == 204;
    } finally {
      channel.close();
    }
  }

  private static LoggingEventBuilder withSize(LoggingEventBuilder line, long bytes) {
    return line.addKeyValue("bytes", bytes).addKeyValue("size", ByteSizes.format(bytes));
  }

  /// @return the bytes of the snapshot that were sent
  private long writeBody(
      Channel channel,
      ChannelOutputStream.Gate gate,
      ByteBuf envelope,
      SnapshotSource source,
      CompletableFuture<PeerClient.Response> answer)
      throws IOException {
    channel
        .write(new DefaultHttpContent(envelope))
        .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    ChannelOutputStream out = new ChannelOutputStream(channel, gate);
    try (out) {
      source.writeTo(out);
      out.flush();
      if (source.bytes() != SnapshotSource.UNKNOWN_BYTES && out.written() != source.bytes()) {
        throw new IOException(
            "snapshot holds " + out.written() + " bytes instead of " + source.bytes());
      }
      channel
          .writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT)
          .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    } catch (IOException broken) {
      // The peer may have answered before it hung up, and then the answer says why.
      if (!answer.isDone() || answer.isCompletedExceptionally()) {
        throw broken;
      }
    }
    return out.written();
  }
}
