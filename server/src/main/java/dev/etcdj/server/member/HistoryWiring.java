package dev.etcdj.server.member;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.etcdjpb.HistoryRequest;
import dev.etcdj.proto.etcdjpb.HistoryResponse;
import dev.etcdj.server.api.service.backup.BackupOperations;
import dev.etcdj.server.api.service.inspect.InspectOperations;
import dev.etcdj.server.api.service.maintenance.StatusReporter;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.member.assembly.MemberCore;
import dev.etcdj.server.observability.history.HistoryFile;
import dev.etcdj.server.observability.history.HistoryRecorder;
import dev.etcdj.server.observability.history.HistoryRing;
import dev.etcdj.server.observability.history.KeyLosses;
import dev.etcdj.server.observability.history.MemberReadings;
import dev.etcdj.server.observability.history.MemberSampler;
import dev.etcdj.server.observability.history.StateChanges;
import dev.etcdj.server.observability.metrics.Metrics;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.MemoryFileStore;
import dev.etcdj.wal.io.RealFileStore;
import java.time.InstantSource;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Connects the history to a member's timers, threads and disk.
final class HistoryWiring {
  private static final Logger LOG = LoggerFactory.getLogger(HistoryWiring.class);

  /// Shorter pauses of the process are not recorded.
  private static final long PAUSE_MILLIS = 1_000;

  /// How long a shutdown waits for the last write.
  private static final long CLOSE_MILLIS = 2_000;

  private final Executor reports;
  private final HistoryRing ring;
  private final HistoryRecorder recorder;

  /// Keeps ticks from filling the queue of the reports.
  private final AtomicBoolean tickQueued = new AtomicBoolean();

  private final AtomicBoolean failureLogged = new AtomicBoolean();

  private final LongSupplier pausedNanos;

  @OwnedBy("timers")
  private long pausedAtTickNanos;

  // Set by the starting thread, and read by the closing one.
  private volatile boolean started;

  /// @param backup null without `--backup-url`
  HistoryWiring(
      MemberContext context,
      NodeWiring parts,
      Metrics metrics,
      InspectOperations inspect,
      StatusReporter status,
      Certificates certificates,
      BackupOperations.@Nullable Control backup) {
    MemberCore core = parts.core;
    LongSupplier nanoClock = context.nanoClock();
    DataDir dir = DataDir.of(context.config().storage());
    ReplicatedState state = core.machine().state();
    Membership membership = core.machine().membership();
    HistoryFile file =
        new HistoryFile(
            files(dir, state), dir.history(), membership.clusterId(), membership.self());
    StateChanges changes =
        new StateChanges(
            core.raft()::view,
            core.node()::leadsByTransfer,
            membership,
            id -> parts.transport.activeSince(id) != 0,
            state.alarms(),
            metrics);
    MemberReadings readings =
        new MemberReadings(
            metrics,
            inspect,
            membership,
            status::status,
            () -> MemberDescription.withoutMetrics(context.config(), certificates, status));
    MemberSampler sampler =
        new MemberSampler(
            metrics,
            inspect,
            () -> state.kv().usage(),
            changes,
            KeyLosses.of(parts.events.deletes, state::kv, nanoClock),
            readings);
    if (backup != null) {
      sampler.recordBackup(backup::status);
    }
    // A test that moves the member's clock does not pause it.
    this.pausedNanos =
        () -> core.raft().pausedNanos() - (nanoClock.getAsLong() - System.nanoTime());
    this.reports = context.slowWork().reports();
    this.ring = new HistoryRing(file, context.slowWork().historyFile());
    this.recorder = new HistoryRecorder(ring, sampler, nanoClock, InstantSource.system());
  }

  InspectOperations.Report<HistoryRequest, HistoryResponse> report() {
    return new InspectOperations.Report<>(reports, _ -> recorder.report());
  }

  /// A member that keeps its keys in memory does not write their names to a disk.
  private static FileStore files(DataDir dir, ReplicatedState state) {
    if (!(state.backend() instanceof MemoryBackend)) {
      return new RealFileStore();
    }
    MemoryFileStore memory = new MemoryFileStore();
    memory.createDirectories(dir.snap());
    return memory;
  }

  /// Call it after the last check that can refuse the start, because it writes to the disk.
  void start(Timers timers) {
    started = true;
    pausedAtTickNanos = pausedNanos.getAsLong();
    var _ = ring.flush().thenCompose(_ -> submit(recorder::tick));
    var _ = timers.every(TimeUnit.MILLISECONDS.toNanos(HistoryRecorder.TICK_MILLIS), this::tick);
  }

  private void tick() {
    long before = pausedAtTickNanos;
    pausedAtTickNanos = pausedNanos.getAsLong();
    long lateMillis = TimeUnit.NANOSECONDS.toMillis(pausedAtTickNanos - before);
    if (lateMillis >= PAUSE_MILLIS) {
      var _ = submit(() -> recorder.paused(lateMillis));
    }
    if (tickQueued.compareAndSet(false, true)) {
      var _ = submit(recorder::tick).thenRun(() -> tickQueued.set(false));
    }
  }

  /// @return completes normally, also if the task fails or is rejected
  private CompletableFuture<?> submit(Runnable task) {
    try {
      return CompletableFuture.runAsync(task, reports).exceptionally(this::logOnce);
    } catch (RejectedExecutionException busy) {
      return CompletableFuture.completedFuture(null);
    }
  }

  private @Nullable Void logOnce(Throwable cause) {
    if (failureLogged.compareAndSet(false, true)) {
      LOG.atWarn().setCause(cause).log("failed to record the history");
    }
    return null;
  }

  /// Records the shutdown. Call it while the member's parts are still open.
  ///
  /// @param end null unless the member stops by itself
  void close(@Nullable MemberEnd end) {
    if (started) {
      String failure =
          end == null ? "" : Objects.requireNonNullElse(end.cause().getMessage(), "see its log");
      try {
        submit(() -> recorder.stop(failure))
            .thenCompose(_ -> ring.flush())
            .get(CLOSE_MILLIS, TimeUnit.MILLISECONDS);
      } catch (ExecutionException | TimeoutException e) {
        LOG.warn("the history file may lack this shutdown, because its write has not finished");
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      ring.discardUnwritten();
    }
  }
}
