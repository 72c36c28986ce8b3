package dev.etcdj.server.cluster.join;

import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.transport.http.HttpCall;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.http.Route;
import dev.etcdj.server.transport.http.Router;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Takes one copy of a store on the peer port of a member that does not run yet
/// ([StoreMessages]). The event loop queues each part, and the starting thread writes it.
final class StoreReceiver {
  /// The sender has given up by then.
  private static final long SILENCE_NANOS =
      (StoreMessages.MAX_TRIES + 1) * StoreMessages.ANSWER_NANOS;

  private static final int HEAD_BYTES = 2 * Long.BYTES;

  private record Part(long offset, ByteBuffer bytes, CompletableFuture<HttpReply> reply) {}

  private final long ticket;

  /// The sender waits for each response, so this holds one part and its repetitions. A part that
  /// does not fit is refused.
  private final BlockingQueue<Part> parts = new ArrayBlockingQueue<>(StoreMessages.MAX_TRIES);

  StoreReceiver(long ticket) {
    this.ticket = ticket;
  }

  /// The routes of the peer port meanwhile.
  Router routes() {
    Router router = new Router();
    int maxBytes = HEAD_BYTES + StoreMessages.PART_BYTES;
    router.add("POST", StoreMessages.PART_PATH, new Route.Buffered(maxBytes, this::take));
    // A peer would conclude from status 404 that this member runs etcd.
    router.add("*", "/", new Route.Buffered(0, _ -> refusal(503, "this member is refetching")));
    return router;
  }

  private CompletableFuture<HttpReply> take(HttpCall call) {
    ByteBuffer body = ByteBuffer.wrap(call.body());
    if (body.remaining() < HEAD_BYTES || body.getLong() != ticket) {
      return refusal(409, "this member has not asked for that copy");
    }
    Part part = new Part(body.getLong(), body, new CompletableFuture<>());
    if (!body.hasRemaining()) {
      return CompletableFuture.completedFuture(ready());
    }
    return parts.offer(part) ? part.reply() : refusal(503, "earlier parts are not written yet");
  }

  /// Writes the parts to `out` until it has `bytes`. Blocks.
  ///
  /// @param sender names the sender in an error
  void receive(long bytes, OutputStream out, String sender) throws IOException, StartException {
    for (long at = 0; at < bytes; ) {
      Part part;
      try {
        part = parts.poll(SILENCE_NANOS, TimeUnit.NANOSECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new StartException("interrupted while receiving a copy of the store", e);
      }
      if (part == null || part.offset() > at) {
        throw new StartException("%s sent %d bytes of %d".formatted(sender, at, bytes));
      }
      if (part.offset() == at) {
        out.write(part.bytes().array(), HEAD_BYTES, part.bytes().remaining());
        at += part.bytes().remaining();
      }
      part.reply().complete(ready());
    }
  }

  private static HttpReply ready() {
    return HttpReply.of(200, "text/plain", StoreMessages.READY.getBytes(StandardCharsets.UTF_8));
  }

  private static CompletableFuture<HttpReply> refusal(int status, String why) {
    return CompletableFuture.completedFuture(HttpReply.error(status, why));
  }
}
