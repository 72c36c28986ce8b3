package dev.etcdj.server.cluster.compactor;

import dev.etcdj.core.consensus.propose.ProposalCallback;
import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.server.config.CompactionConfig.Auto;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Compacts history as the settings want it, while this member leads. Every member notes which
/// revision was current when, so that a new leader goes on where the old one stood (MAINT-41).
///
/// By age, ten samples are taken per hour, or per age if that is shorter, and history is compacted
/// at the sample of the age before (MAINT-42, MAINT-43, MAINT-44); by revisions, every five minutes
/// (MAINT-46). What fails is tried again with the next look (MAINT-45).
public final class AutoCompactor {
  private static final Logger LOG = LoggerFactory.getLogger(AutoCompactor.class);
  private static final long HOUR_NANOS = TimeUnit.HOURS.toNanos(1);
  private static final long REVISIONS_LOOK_NANOS = TimeUnit.MINUTES.toNanos(5);
  private static final int SAMPLES_PER_PAUSE = 10;

  private final LongSupplier nanoClock;
  private final LongSupplier revision;
  private final BooleanSupplier leads;
  private final Compaction compaction;

  /// Oldest first. Like the other fields guarded by `this`: the timers' thread looks, the apply
  /// loop tells what came of it.
  private final Deque<Long> samples = new ArrayDeque<>();

  private long compacted;
  private long dueNanos;

  /// Proposes a compaction at a revision.
  @FunctionalInterface
  public interface Compaction {
    void propose(long revision, ProposalCallback callback);

    /// One that goes through the log.
    static Compaction by(Proposer proposer) {
      return (revision, callback) -> {
        var _ =
            proposer.propose(
                InternalRaftRequest.COMPACTION_FIELD_NUMBER,
                CompactionRequest.newBuilder().setRevision(revision).build(),
                callback);
      };
    }
  }

  /// @param revision the store's current one
  /// @param leads whether this member is the leader
  public AutoCompactor(
      LongSupplier nanoClock, LongSupplier revision, BooleanSupplier leads, Compaction compaction) {
    this.nanoClock = nanoClock;
    this.revision = revision;
    this.leads = leads;
    this.compaction = compaction;
  }

  /// Looks again and again from now on.
  public void start(Auto history, Timers timers) {
    switch (history) {
      case Auto.Off() -> {}
      case Auto.Age(long ageNanos) -> {
        long pauseNanos = Math.min(ageNanos, HOUR_NANOS);
        long lookNanos = Math.max(1, pauseNanos / SAMPLES_PER_PAUSE);
        begin(ageNanos);
        timers.every(lookNanos, () -> byAge(ageNanos / lookNanos + 1, pauseNanos));
      }
      case Auto.Revisions(long count) ->
          timers.every(
              REVISIONS_LOOK_NANOS, () -> compact("revision", revision.getAsLong() - count, 0));
    }
  }

  private synchronized void begin(long ageNanos) {
    samples.add(revision.getAsLong());
    dueNanos = nanoClock.getAsLong() + ageNanos;
  }

  private synchronized void byAge(long samplesKept, long pauseNanos) {
    samples.addLast(revision.getAsLong());
    if (samples.size() > samplesKept) {
      samples.removeFirst();
    }
    if (nanoClock.getAsLong() - dueNanos >= 0) {
      compact("periodic", samples.getFirst(), pauseNanos);
    }
  }

  private synchronized void compact(String mode, long at, long pauseNanos) {
    if (!leads.getAsBoolean() || at <= 0 || at == compacted) {
      return;
    }
    compaction.propose(at, result -> done(mode, at, pauseNanos, result));
  }

  private synchronized void done(String mode, long at, long pauseNanos, ApplyResult result) {
    if (result instanceof ApplyResult.Refused(var error)) {
      LOG.atWarn()
          .addKeyValue("revision", at)
          .addKeyValue("error", error.getMessage())
          .log("failed auto {} compaction", mode);
      return;
    }
    // Also when it had been compacted there already.
    compacted = at;
    dueNanos = nanoClock.getAsLong() + pauseNanos;
    LOG.atInfo().addKeyValue("revision", at).log("completed auto {} compaction", mode);
  }
}
