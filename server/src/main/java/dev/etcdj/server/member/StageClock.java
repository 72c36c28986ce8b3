package dev.etcdj.server.member;

import dev.etcdj.core.pipeline.UnaryLifecycle;
import dev.etcdj.core.statemachine.apply.AppliedEntry;
import dev.etcdj.core.statemachine.apply.ApplyListener;
import dev.etcdj.core.statemachine.apply.EntryTimes;
import dev.etcdj.core.statemachine.apply.LocalProposals;
import dev.etcdj.core.statemachine.wire.RequestNames;
import dev.etcdj.server.observability.metrics.Histogram;
import dev.etcdj.server.observability.metrics.ServerMetrics;
import dev.etcdj.server.observability.slowlog.SlowLines;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Tells how long writes took, stage by stage, so that an operator sees whether the disk, the other
/// members or this member's own work is what he waits for.
///
/// | stage | from | to |
/// |---|---|---|
/// | `queue` | the request was there | this member gives its entry to the log |
/// | `fsync` | | the entry is synced here |
/// | `quorum` | | a majority has it |
/// | `apply` | | its effects are there and the answer goes out |
///
/// On a member that does not lead, `queue` holds the way to the leader and back.
final class StageClock implements ApplyListener {
  /// Histograms of one request's kind, by outcome.
  private record Kind(Histogram[] apply, Histogram[] whole) {}

  private final ServerMetrics metrics;
  private final LongSupplier nanoClock;
  private final long slowApplyNanos;
  private final Consumer<AppliedEntry> ownEntries;
  private final Histogram queue;
  private final Histogram fsync;
  private final Histogram quorum;
  private final Histogram apply;
  private final Map<Integer, Kind> kinds = new ConcurrentHashMap<>();

  /// @param slowApplyNanos above which an entry is reported (LIM-13)
  /// @param ownEntries receives the entries that this member proposed without a client
  StageClock(
      ServerMetrics metrics,
      LongSupplier nanoClock,
      long slowApplyNanos,
      Consumer<AppliedEntry> ownEntries) {
    this.metrics = metrics;
    this.nanoClock = nanoClock;
    this.slowApplyNanos = slowApplyNanos;
    this.ownEntries = ownEntries;
    this.queue = metrics.stageDuration.with("queue");
    this.fsync = metrics.stageDuration.with("fsync");
    this.quorum = metrics.stageDuration.with("quorum");
    this.apply = metrics.stageDuration.with("apply");
  }

  @Override
  public long nanos() {
    return nanoClock.getAsLong();
  }

  @Override
  public void applied(AppliedEntry entry, long nanos) {
    kind(entry.requestField()).apply[entry.success() ? 1 : 0].observe(nanos);
    if (nanos > slowApplyNanos) {
      metrics.slowApply.increment();
      SlowLines.apply(entry, nanos, slowApplyNanos);
    }
  }

  @Override
  public void localProposalApplied(
      AppliedEntry entry, LocalProposals.PendingProposal proposal, EntryTimes times, long applied) {
    if (proposal.callback() instanceof UnaryLifecycle<?> call) {
      call.record().entryApplied(entry.result(), times, applied);
    } else {
      ownEntries.accept(entry);
    }
    long proposed = proposal.proposedNanos();
    kind(entry.requestField()).whole[entry.success() ? 1 : 0].observe(applied - proposed);
    if (times.appended() == 0) {
      return;
    }
    // The loop's turn may have begun before the request came that it took along.
    long queued = Math.max(0, times.appended() - proposed);
    long synced = times.durable() - times.appended();
    long agreed = times.committed() - times.durable();
    long executed = applied - times.committed();
    queue.observe(queued);
    fsync.observe(synced);
    quorum.observe(agreed);
    apply.observe(executed);
  }

  private Kind kind(int request) {
    Kind known = kinds.get(request);
    return known != null ? known : kinds.computeIfAbsent(request, this::newKind);
  }

  private Kind newKind(int request) {
    String name = RequestNames.of(request);
    return new Kind(
        new Histogram[] {
          metrics.applyDuration.with("v3", name, "false"),
          metrics.applyDuration.with("v3", name, "true")
        },
        new Histogram[] {
          metrics.requestDuration.with(name, "false"), metrics.requestDuration.with(name, "true")
        });
  }
}
