package dev.etcdj.server.api.service;

import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.cluster.lease.LeaseRenewals;
import dev.etcdj.server.consensus.raftnode.RaftView;
import dev.etcdj.server.consensus.read.ReadCallback;
import dev.etcdj.server.statemachine.auth.AuthInfo;
import dev.etcdj.server.statemachine.wire.KeepAliveReply;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// One `LeaseKeepAlive` stream. It renews many leases at a time, so that none expires behind
/// another's round trip, and sends responses and errors in request order (LEASE-40).
///
/// It reads no further request while [#MAX_PENDING] are unanswered, while the pool has no memory
/// for one, or while the client does not read.
final class KeepAliveHandler implements StreamHandler<LeaseKeepAliveRequest> {
  static final int MAX_PENDING = 1_024;

  /// The heap of one keepalive on its way to the leader. The stream's first one is not counted.
  private static final int PENDING_BYTES = 384;

  private final LeaseOperations.KeepAlive operation;
  private final ServiceContext context;
  private final LateKeepAlives late;
  private final StreamCall call;
  private final Access access;
  private final Queue<Pending> pending = new ArrayDeque<>(2);

  /// Whether a task that responds is queued. One task serves all outcomes of a batch.
  private final AtomicBoolean responseDue = new AtomicBoolean();

  /// When a lease was last not found. Responses wait behind its revoke even on an idle member.
  private long notFoundNanos;

  private int heldBytes;
  private boolean requested;

  /// Whether the client has closed its side or a keepalive has failed.
  private boolean draining;

  KeepAliveHandler(
      LeaseOperations.KeepAlive operation,
      ServiceContext context,
      LateKeepAlives late,
      StreamCall call,
      Access access) {
    this.operation = operation;
    this.context = context;
    this.late = late;
    this.call = call;
    this.access = access;
    this.notFoundNanos = context.timers().nanoTime();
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
      if (!call.account().tryAdd(PENDING_BYTES)) {
        return;
      }
      heldBytes += PENDING_BYTES;
    }
    requested = true;
    call.request(1);
  }

  /// Sends the outcomes that no earlier request holds up.
  private void respond() {
    responseDue.set(false);
    while (!call.hasEnded() && !pending.isEmpty()) {
      Runnable outcome = pending.element().outcome;
      if (outcome == null) {
        break;
      }
      pending.remove();
      outcome.run();
    }
    if (call.hasEnded()) {
      return;
    }
    int surplus = heldBytes - pending.size() * PENDING_BYTES;
    if (surplus > 0) {
      heldBytes -= surplus;
      call.account().add(-surplus);
    }
    if (draining && pending.isEmpty()) {
      call.complete();
    } else {
      requestNext();
    }
  }

  /// A keepalive without a response. Its callbacks come on any thread.
  private final class Pending implements LeaseRenewals.KeepAliveCallback, ReadCallback {
    private final LeaseKeepAliveRequest request;
    private byte[] header = {};
    private long beganNanos;
    private final RaftView view = context.raft().view();

    /// Sends the response or the error; null until that is known.
    private volatile @Nullable Runnable outcome;

    Pending(LeaseKeepAliveRequest request) {
      this.request = request;
    }

    void renew() {
      if (!call.hasEnded() && isPermitted()) {
        // Before the renewal: no client sees a lease renewed at a revision at which it was gone
        // already (LEASE-44).
        header = context.headers().encode(context.stores().kv().revision());
        beganNanos = context.timers().nanoTime();
        context.leases().keepAlive(request.getID(), this);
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
    public void renewed(long ttlSeconds) {
      outcome = () -> send(ttlSeconds);
      if (responseDue.compareAndSet(false, true)) {
        call.loop().execute(KeepAliveHandler.this::respond);
      }
    }

    private void send(long ttlSeconds) {
      call.send(new KeepAliveReply(header, request.getID(), ttlSeconds));
      long now = context.timers().nanoTime();
      if (ttlSeconds == 0) {
        notFoundNanos = now;
      } else {
        late.renewed(Math.min(now - beganNanos, now - notFoundNanos), view);
      }
    }

    @Override
    public void failed(EtcdException why) {
      call.loop()
          .execute(
              () -> {
                draining = true;
                outcome = () -> call.fail(why);
                respond();
              });
    }
  }
}
