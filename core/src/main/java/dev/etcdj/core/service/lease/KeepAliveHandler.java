package dev.etcdj.core.service.lease;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.lease.LeaseOutcome;
import dev.etcdj.core.lease.LeaseOutcome.Found;
import dev.etcdj.core.lease.LeaseOutcome.NotFound;
import dev.etcdj.core.lease.LeaseOutcome.Unavailable;
import dev.etcdj.core.lease.Renewal;
import dev.etcdj.core.pipeline.Access;
import dev.etcdj.core.pipeline.StreamCall;
import dev.etcdj.core.pipeline.StreamHandler;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.wire.KeepAliveReply;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/// Serves one `LeaseKeepAlive` stream. The handler renews many leases concurrently, so that no
/// lease expires while its keepalive waits for another keepalive's round trip to the leader.
/// Responses and errors are sent in request order (LEASE-40).
///
/// A client counts the TTL from the arrival of the response. So a response contains the granted TTL
/// minus the time that has passed since the renewal. The handler renews a lease a second time if
/// the response has waited a sixth of the TTL for earlier responses, or if no time remains. Most
/// responses of a backlog wait, so a shorter limit would double its work. If no time
/// remains after the second renewal either, the stream fails with a timeout.
///
/// The handler stops reading requests while [#MAX_PENDING] keepalives are pending, while the call's
/// permit has no memory for another keepalive, or while the transport's send queue is full.
final class KeepAliveHandler implements StreamHandler<LeaseKeepAliveRequest> {
  static final int MAX_PENDING = 1_024;

  /// The heap that one pending keepalive uses. The call's permit is charged this much for each
  /// pending keepalive except the first.
  private static final int PENDING_BYTES = 384;

  /// A stream with more pending keepalives than this has a backlog. Its keepalives then go to the
  /// leader through a separate queue, so that they do not delay the keepalives of other streams.
  /// Each busy stream still puts this many before theirs, where etcd puts one. Four are enough for
  /// a client with two leases that repeats a late keepalive.
  private static final int BACKLOG_THRESHOLD = 4;

  private final LeaseOperations.KeepAlive operation;
  private final StreamCall call;
  private final Access access;
  private final Queue<Pending> pending = new ArrayDeque<>(2);

  private int acquiredBytes;
  private boolean requested;

  /// True after the client has half-closed the stream, or a keepalive has failed. The handler then
  /// accepts no more requests, and only finishes the pending keepalives.
  private boolean draining;

  KeepAliveHandler(LeaseOperations.KeepAlive operation, StreamCall call, Access access) {
    this.operation = operation;
    this.call = call;
    this.access = access;
    requested = true;
    call.request(1);
  }

  @Override
  public void onRequest(LeaseKeepAliveRequest request) {
    requested = false;
    if (!draining) {
      Pending keepAlive = new Pending(request);
      pending.add(keepAlive);
      keepAlive.renew();
      requestNext();
    }
  }

  @Override
  public void onReady() {
    call.loop().enqueue(this::requestNext);
  }

  @Override
  public void onHalfClose() {
    draining = true;
    respond();
  }

  @Override
  public void onEnd() {
    pending.forEach(keepAlive -> keepAlive.inFlight.cancel());
  }

  private void requestNext() {
    if (requested || draining || pending.size() >= MAX_PENDING || !call.isReady()) {
      return;
    }
    if (acquiredBytes < pending.size() * PENDING_BYTES) {
      if (!call.permit().tryAcquire(PENDING_BYTES)) {
        return;
      }
      acquiredBytes += PENDING_BYTES;
    }
    requested = true;
    call.request(1);
  }

  /// Sends the responses in request order, and stops at the first keepalive that has no result yet.
  /// Then releases unused memory, and either completes the call or asks for the next request.
  private void respond() {
    while (!call.hasEnded() && !pending.isEmpty() && sendFirst()) {}
    if (call.hasEnded()) {
      return;
    }
    int surplus = acquiredBytes - pending.size() * PENDING_BYTES;
    if (surplus > 0) {
      acquiredBytes -= surplus;
      call.permit().release(surplus);
    }
    if (draining && pending.isEmpty()) {
      call.complete();
    } else {
      requestNext();
    }
  }

  /// Sends the response to the oldest pending keepalive, or ends the call with that keepalive's
  /// error.
  ///
  /// @return false if the oldest keepalive has no result yet, or has to be renewed again
  private boolean sendFirst() {
    Pending first = pending.element();
    long now = operation.timers.nanoTime();
    if (first.isStale(now)) {
      // Renew all stale keepalives together, not only the first, so that they can share one round
      // trip to the leader.
      List<Pending> stale = pending.stream().filter(each -> each.isStale(now)).toList();
      stale.forEach(Pending::discardRenewal);
      call.loop().enqueue(() -> stale.forEach(Pending::renew));
      return false;
    }
    switch (first.state) {
      case State.Waiting() -> {
        return false;
      }
      case State.Renewed(Renewal renewal) when secondsLeft(renewal, now) < 1 ->
          call.fail(RpcError.TIMEOUT.exception());
      case State.Renewed(Renewal renewal) -> pending.remove().send(secondsLeft(renewal, now));
      case State.LeaseNotFound() -> pending.remove().send(0);
      case State.Failed(EtcdException error) -> call.fail(error);
    }
    return true;
  }

  /// Returns the remaining TTL of the renewed lease, rounded to the nearest second.
  private static long secondsLeft(Renewal renewal, long now) {
    return renewal.ttlSeconds() - Math.round((now - renewal.sinceNanos()) / 1e9);
  }

  private sealed interface State {
    record Waiting() implements State {}

    record Renewed(Renewal renewal) implements State {}

    record LeaseNotFound() implements State {}

    record Failed(EtcdException error) implements State {}
  }

  /// A keepalive whose response has not been sent. Any thread may call the callback methods of this
  /// class, which pass their work to the call's event loop.
  private final class Pending implements ReadCallback {
    private final LeaseKeepAliveRequest request;
    private byte[] header = {};
    private State state = new State.Waiting();
    private long completedNanos;
    private boolean repeated;
    private Timers.Handle inFlight = () -> {};

    Pending(LeaseKeepAliveRequest request) {
      this.request = request;
    }

    void renew() {
      if (!call.hasEnded() && isPermitted()) {
        // The header is built before the renewal, so that no client sees a lease renewed at a
        // revision at which it was already revoked (LEASE-44).
        header = operation.headers.encode(operation.state.kv().revision());
        boolean inBacklog = pending.size() > BACKLOG_THRESHOLD && pending.peek() != this;
        inFlight =
            operation.renewals.keepAlive(
                request.getID(), inBacklog, call.whileOpen(this::received));
      }
    }

    /// Returns whether the caller may renew the lease. Also returns false while authentication has
    /// to wait. Unlike [Access#authorizeStream], this method does not end the call immediately
    /// on an error, because the error must be sent after the responses to earlier requests.
    private boolean isPermitted() {
      EtcdException refusal;
      try {
        AuthInfo principal = access.authenticate(call, this);
        if (principal == null) {
          return false;
        }
        refusal = access.permissionError(principal, operation, request);
      } catch (EtcdException e) {
        refusal = e;
      }
      if (refusal != null) {
        failed(refusal);
      }
      return refusal == null;
    }

    /// Starts the renewal again after authentication had to wait. Called when this member has
    /// applied the log entry that created the caller's token.
    @Override
    public void ready() {
      call.loop().execute(this::renew);
    }

    @Override
    public void failed(EtcdException error) {
      complete(new State.Failed(error));
    }

    private void received(LeaseOutcome<Renewal> outcome) {
      complete(
          switch (outcome) {
            case Found(Renewal renewal) -> new State.Renewed(renewal);
            case NotFound() -> new State.LeaseNotFound();
            case Unavailable(RpcError error) -> new State.Failed(error.exception());
          });
    }

    private void complete(State outcome) {
      call.loop()
          .execute(
              () -> {
                state = outcome;
                completedNanos = operation.timers.nanoTime();
                draining |= outcome instanceof State.Failed;
                respond();
              });
    }

    boolean isStale(long now) {
      // The wait is measured from the arrival of the result, so it excludes the round trip to the
      // leader. If that round trip was slow, a second renewal would be just as slow.
      return state instanceof State.Renewed(Renewal renewal)
          && !repeated
          && (now - completedNanos >= TimeUnit.SECONDS.toNanos(renewal.ttlSeconds()) / 6
              || secondsLeft(renewal, now) < 1);
    }

    void discardRenewal() {
      state = new State.Waiting();
      repeated = true;
    }

    void send(long ttlSeconds) {
      call.send(new KeepAliveReply(header, request.getID(), ttlSeconds));
    }
  }
}
