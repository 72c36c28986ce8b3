package dev.etcdj.server.transport.peer;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.http.Route;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The response to one post of another member. It holds its reservation until it is sent.
final class PeerResponse implements PeerCalls.ResponseCallback {
  /// Completes with a response that has no reservation. One that has is sent through `exchange`,
  /// which tells when its memory is free.
  final CompletableFuture<HttpReply> unreserved = new CompletableFuture<>();

  private final Route.Exchange exchange;
  private final ScheduledExecutorService loops;
  private final PeerServer.ResponseBudget budget;
  private final long timeoutNanos;

  /// Written by the thread that grants the memory, read by the one that responds.
  private volatile @Nullable Runnable release;

  PeerResponse(
      Route.Exchange exchange,
      ScheduledExecutorService loops,
      PeerServer.ResponseBudget budget,
      long timeoutNanos) {
    this.exchange = exchange;
    this.loops = loops;
    this.budget = budget;
    this.timeoutNanos = timeoutNanos;
  }

  @Override
  public void reserve(long bytes, Runnable then) {
    budget.reserve(
        bytes,
        timeoutNanos,
        granted -> {
          release = granted;
          try {
            // The granting thread may be one that has just freed memory, and has other work.
            loops.execute(then);
          } catch (RejectedExecutionException stopping) {
            granted.run();
          }
        },
        () -> unreserved.complete(HttpReply.error(503, RpcError.REQUEST_TOO_MANY_REQUESTS.text())));
  }

  @Override
  public void done(int status, byte[] body) {
    HttpReply reply =
        HttpReply.of(
            status, status == 200 ? PeerServer.PROTOBUF : "text/plain; charset=utf-8", body);
    Runnable held = release;
    if (held == null) {
      unreserved.complete(reply);
      return;
    }
    try {
      // A frozen member must not keep the memory after its own timeout.
      Future<?> late = loops.schedule(exchange::disconnect, timeoutNanos, TimeUnit.NANOSECONDS);
      exchange.reply(
          reply,
          () -> {
            late.cancel(false);
            held.run();
          });
    } catch (RejectedExecutionException stopping) {
      held.run();
    }
  }
}
