package dev.etcdj.server.api.service;

import dev.etcdj.server.consensus.raftnode.RaftView;
import java.util.concurrent.atomic.AtomicLong;

/// Makes lease grants wait after many keepalives have taken longer than an election timeout. etcd's
/// Go client repeats an unanswered keepalive every 500 ms, so each further lease would make a
/// member that is short of CPU later still, until the existing leases expire. Any thread.
///
/// The open calls bound the waiting grants. Each goes ahead after [#MAX_WAIT_NANOS] at the latest.
final class LateKeepAlives {
  static final long MAX_WAIT_NANOS = 7_000_000_000L;

  /// The delay that one late keepalive adds. A few of them show no overload.
  private static final long STEP_NANOS = 50_000_000L;

  private static final long CHECK_NANOS = 250_000_000L;

  private final ServiceContext context;
  private final AtomicLong resumeNanos;

  LateKeepAlives(ServiceContext context) {
    this.context = context;
    this.resumeNanos = new AtomicLong(context.timers().nanoTime());
  }

  /// Reports a keepalive that has got its response. Grants wait for up to twice as long as it took,
  /// because keepalives come in waves and the next one is larger. A delay that an election has
  /// caused says nothing about the load, and does not count.
  ///
  /// @param then the view when the keepalive arrived
  void renewed(long tookNanos, RaftView then) {
    if (tookNanos > context.limits().electionTimeoutNanos()
        && then.hasLeader()
        && context.raft().view().term() == then.term()) {
      long now = context.timers().nanoTime();
      resumeNanos.updateAndGet(
          resume ->
              resume - now < 2 * tookNanos ? now + Math.max(0, resume - now) + STEP_NANOS : resume);
    }
  }

  boolean delaysGrants() {
    return context.timers().nanoTime() - resumeNanos.get() < 0;
  }

  /// Resumes `grant` when the delay is over.
  void delay(UnaryLifecycle<?> grant) {
    await(grant, context.timers().nanoTime() + MAX_WAIT_NANOS);
  }

  private void await(UnaryLifecycle<?> grant, long deadlineNanos) {
    if (grant.hasEnded()) {
      return;
    }
    if (delaysGrants() && context.timers().nanoTime() - deadlineNanos < 0) {
      var _ = context.timers().after(CHECK_NANOS, () -> await(grant, deadlineNanos));
    } else {
      grant.granted();
    }
  }
}
