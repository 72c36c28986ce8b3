package dev.etcdj.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/// Delays new writes while the member is late with the events of earlier writes, so that writers
/// slow down before a watcher that reads falls behind.
///
/// Delayed writes resume in their order, in batches that double for as long as the backlog stays
/// short: all at once they would cause the next backlog. After a long backlog, the writes of busy
/// clients also keep to a [WriteRate].
///
/// After [#MAX_DELAY_NANOS] the write of a light client goes on and any other is refused. Beyond
/// [#MAX_DELAYED] only light clients are queued, and the limit on open calls bounds those.
///
/// Thread-safe.
final class WatchThrottle {

  /// The delay adds to the age of the write's event when a watcher gets it.
  static final long MAX_DELAY_NANOS = 250_000_000L;

  static final long POLL_NANOS = 2_000_000L;
  static final int FIRST_BATCH = 32;

  /// Writes that wait for the rate resume together, so that they share Raft messages and an fsync.
  static final long RATE_POLL_NANOS = 20_000_000L;

  /// Further writes are refused at once, except those of light clients. A longer queue resumes as
  /// one burst that causes the next backlog, and its calls fill the clients' own limits.
  static final int MAX_DELAYED = 256;

  private record Delayed(long sinceNanos, boolean lightClient) {}

  private final LongSupplier backlogNanos;
  private final Admission.Clock clock;
  private final WriteRate rate;

  @GuardedBy("this")
  private final Map<Waiter, Delayed> queue = new LinkedHashMap<>();

  @GuardedBy("this")
  private long batch = FIRST_BATCH;

  @GuardedBy("this")
  private long delayedTotal;

  // Whether a poll is scheduled. Written under the lock; read by every write, which must not pass
  // those in the queue.
  private volatile boolean polling;

  WatchThrottle(LongSupplier backlogNanos, Admission.Clock clock) {
    this.backlogNanos = backlogNanos;
    this.clock = clock;
    this.rate = new WriteRate(clock.nanos());
  }

  /// @return true if the write may go on now; else `waiter` is called later
  /// @throws dev.etcdj.proto.status.EtcdException `too many requests`
  boolean pass(Waiter waiter, boolean lightClient) {
    if (!isBacklogged() && mayBegin(lightClient)) {
      return true;
    }
    boolean first;
    synchronized (this) {
      if (!lightClient && queue.size() >= MAX_DELAYED) {
        throw RefusalReason.WATCH_BACKLOG.exception();
      }
      queue.put(waiter, new Delayed(clock.nanos().getAsLong(), lightClient));
      delayedTotal++;
      first = !polling;
      polling = true;
    }
    if (first) {
      clock.scheduler().after(POLL_NANOS, this::poll);
    }
    return false;
  }

  /// The call has ended.
  synchronized void cancel(Waiter waiter) {
    queue.remove(waiter);
  }

  /// Adapts the rate. Every [Admission#SWEEP_NANOS].
  void sweep(long appliedProposals) {
    rate.update(appliedProposals, backlogNanos.getAsLong());
  }

  synchronized long delayedTotal() {
    return delayedTotal;
  }

  private boolean isBacklogged() {
    return backlogNanos.getAsLong() > Admission.MAX_WATCH_BACKLOG_NANOS;
  }

  /// A light client does not queue behind the writes that wait for the rate.
  private boolean mayBegin(boolean lightClient) {
    return lightClient ? !polling || rate.isLimited() : !polling && rate.tryAcquire();
  }

  private void poll() {
    boolean backlogged = isBacklogged();
    long now = clock.nanos().getAsLong();
    List<Waiter> resumed = new ArrayList<>();
    List<Waiter> refused = new ArrayList<>();
    boolean again;
    boolean rateLimited = false;
    synchronized (this) {
      for (var writes = queue.entrySet().iterator(); writes.hasNext(); writes.remove()) {
        Map.Entry<Waiter, Delayed> write = writes.next();
        boolean inBatch = !backlogged && resumed.size() < batch;
        rateLimited = inBatch && !write.getValue().lightClient() && !rate.tryAcquire();
        if (inBatch && !rateLimited) {
          resumed.add(write.getKey());
        } else if (now - write.getValue().sinceNanos() >= MAX_DELAY_NANOS) {
          (write.getValue().lightClient() ? resumed : refused).add(write.getKey());
        } else {
          break;
        }
      }
      again = !queue.isEmpty();
      polling = again;
      batch = backlogged || rateLimited || !again ? FIRST_BATCH : 2 * batch;
    }
    resumed.forEach(Waiter::granted);
    refused.forEach(waiter -> waiter.failed(RefusalReason.WATCH_BACKLOG.exception()));
    if (again) {
      clock.scheduler().after(rateLimited ? RATE_POLL_NANOS : POLL_NANOS, this::poll);
    }
  }
}
