package dev.etcdj.server.transport.peer;

import dev.etcdj.raft.message.Message;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpHeaderNames;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends single messages by `POST /raft`, for a peer that has no stream open here. At most
/// [#MAX_IN_FLIGHT] requests at a time, [#MAX_QUEUED] messages behind them (LIM-47).
final class PostPipeline {
  static final int MAX_IN_FLIGHT = 4;
  static final int MAX_QUEUED = 64;
  // A peer that takes the connection and never answers must not hold a place for ever.
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final int MAX_ANSWER_BYTES = 64 << 10;

  private static final Logger LOG = LoggerFactory.getLogger(PostPipeline.class);

  private final RemotePeer peer;
  private final PeerContext context;
  private final Deque<Message.Remote> queue = new ArrayDeque<>();
  private int inFlight;
  private boolean stopped;

  /// Until the peer has responded once, one request is in flight. Each further one would need its
  /// own TLS handshake, and compete with those of the streams that make it unnecessary.
  private boolean responded;

  PostPipeline(RemotePeer peer, PeerContext context) {
    this.peer = peer;
    this.context = context;
  }

  /// Sends or queues a message; false when the queue is full. Never blocks.
  boolean offer(Message.Remote message) {
    synchronized (this) {
      if (stopped) {
        return false;
      }
      if (inFlight >= (responded ? MAX_IN_FLIGHT : 1)) {
        return queue.size() < MAX_QUEUED && queue.add(message);
      }
      inFlight++;
    }
    post(message);
    return true;
  }

  synchronized void stop() {
    stopped = true;
    queue.clear();
  }

  private void post(Message.Remote message) {
    URI url = peer.urls().current();
    try {
      post(message, url);
    } catch (RuntimeException | OutOfMemoryError failure) {
      LOG.atWarn()
          .addKeyValue("remote-peer-id", Long.toHexString(peer.id()))
          .addKeyValue("error", failure.toString())
          .log("failed to send a Raft message");
      done(url, null);
    }
  }

  private void post(Message.Remote message, URI url) {
    ByteBuf encoded = Unpooled.buffer(RaftCodec.roughSize(message));
    RaftCodec.write(message, encoded);
    byte[] body = new byte[encoded.readableBytes()];
    encoded.readBytes(body);
    peer.metrics().sentBytes(body.length);
    context
        .client()
        .call(
            url,
            "POST",
            "/raft",
            body,
            headers -> {
              headers.set(HttpHeaderNames.CONTENT_TYPE, "application/protobuf");
              context.identity().describe(headers);
            },
            TIMEOUT_NANOS,
            MAX_ANSWER_BYTES)
        .whenComplete((response, failure) -> done(url, response));
  }

  private void done(URI url, PeerClient.@Nullable Response response) {
    if (response != null && RaftRoutes.saysRemoved(response, context.identity())) {
      peer.removedByPeer();
    } else if (response == null || response.status() != 204) {
      peer.failed(url);
    }
    Message.Remote next;
    synchronized (this) {
      responded |= response != null;
      next = queue.poll();
      if (next == null) {
        inFlight--;
      }
    }
    if (next != null) {
      post(next);
    }
  }
}
