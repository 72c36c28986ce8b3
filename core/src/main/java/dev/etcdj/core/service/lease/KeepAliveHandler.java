package dev.etcdj.core.service.lease;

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

/// One `LeaseKeepAlive` stream. It renews many leases at a time, so that none expires behind
/// another's round trip, and sends responses and errors in request order (LEASE-40).
///
/// A client counts a TTL from the response, which therefore states the time that is left. A renewal
/// that has waited half a second for its turn, or has no time left, is repeated once.
///
/// It reads no further request while [#MAX_PENDING] are unanswered, while the pool has no memory
/// for one, or while the client does not read.
final class KeepAliveHandler implements StreamHandler<LeaseKeepAliveRequest> {
  static final int MAX_PENDING = 1_024;

  /// The heap of one keepalive on its way to the leader. The stream's first one is not counted.
  private static final int PENDING_BYTES = 384;

  /// A stream with more unanswered keepalives has a backlog, which must not delay other streams.
  private static final int FEW_PENDING = 16;

  private static final long HELD_NANOS = 500_000_000L;

  private final LeaseOperations.KeepAlive operation;
  private final StreamCall call;
  private final Access access;
  private final Queue<Pending> pending = new ArrayDeque<>(2);

  private int heldBytes;
  private boolean requested;

  /// Whether the client has closed its side or a keepalive has failed.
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

  private void requestNext() {
    if (requested || draining || pending.size() >= MAX_PENDING || !call.isReady()) {
      return;
    }
    if (heldBytes < pending.size() * PENDING_BYTES) {
      if (!call.permit().tryAcquire(PENDING_BYTES)) {
        return;
      }
      heldBytes += PENDING_BYTES;
    }
    requested = true;
    call.request(1);
  }

  /// Sends the outcomes that no earlier request holds up.
  private void respond() {
    while (!call.hasEnded() && !pending.isEmpty() && sendFirst()) {}
    if (call.hasEnded()) {
      return;
    }
    int surplus = heldBytes - pending.size() * PENDING_BYTES;
    if (surplus > 0) {
      heldBytes -= surplus;
      call.permit().release(surplus);
    }
    if (draining && pending.isEmpty()) {
      call.complete();
    } else {
      requestNext();
    }
  }

  /// @return false if the first keepalive has to wait
  private boolean sendFirst() {
    Pending first = pending.element();
    long now = operation.timers.nanoTime();
    if (first.isStale(now)) {
      // The renewals behind it have waited too, and can share its round trip.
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
      case State.Unknown() -> pending.remove().send(0);
      case State.Failed(EtcdException why) -> call.fail(why);
    }
    return true;
  }

  /// Rounds to the nearest second.
  private static long secondsLeft(Renewal renewal, long now) {
    return renewal.ttlSeconds() - Math.round((now - renewal.sinceNanos()) / 1e9);
  }

  private sealed interface State {
    record Waiting() implements State {}

    record Renewed(Renewal renewal) implements State {}

    record Unknown() implements State {}

    record Failed(EtcdException why) implements State {}
  }

  /// A keepalive without a response. Its callbacks come on any thread, and go to the event loop.
  private final class Pending implements ReadCallback {
    private final LeaseKeepAliveRequest request;
    private byte[] header = {};
    private State state = new State.Waiting();
    private long settledNanos;
    private boolean repeated;

    Pending(LeaseKeepAliveRequest request) {
      this.request = request;
    }

    void renew() {
      if (!call.hasEnded() && isPermitted()) {
        // Before the renewal: no client sees a lease renewed at a revision at which it was gone
        // already (LEASE-44).
        header = operation.headers.encode(operation.state.kv().revision());
        boolean inBacklog = pending.size() > FEW_PENDING && pending.peek() != this;
        operation.renewals.keepAlive(request.getID(), inBacklog, this::received);
      }
    }

    /// Unlike [Access#permits], this lets a refusal wait for the earlier responses.
    private boolean isPermitted() {
      EtcdException refusal;
      try {
        AuthInfo who = access.authenticate(call, this);
        if (who == null) {
          return false;
        }
        refusal = access.refusal(who, operation, request);
      } catch (EtcdException e) {
        refusal = e;
      }
      if (refusal != null) {
        failed(refusal);
      }
      return refusal == null;
    }

    /// The caller can be authenticated now.
    @Override
    public void ready() {
      call.loop().execute(this::renew);
    }

    @Override
    public void failed(EtcdException why) {
      settle(new State.Failed(why));
    }

    private void received(LeaseOutcome<Renewal> outcome) {
      settle(
          switch (outcome) {
            case Found(Renewal renewal) -> new State.Renewed(renewal);
            case NotFound() -> new State.Unknown();
            case Unavailable(RpcError why) -> new State.Failed(why.exception());
          });
    }

    private void settle(State outcome) {
      call.loop()
          .execute(
              () -> {
                state = outcome;
                settledNanos = operation.timers.nanoTime();
                draining |= outcome instanceof State.Failed;
                respond();
              });
    }

    boolean isStale(long now) {
      // A slow round trip alone is no reason, because the next would be as slow.
      return state instanceof State.Renewed(Renewal renewal)
          && !repeated
          && (now - settledNanos >= HELD_NANOS || secondsLeft(renewal, now) < 1);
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
