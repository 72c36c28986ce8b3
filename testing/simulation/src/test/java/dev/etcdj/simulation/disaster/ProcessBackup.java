package dev.etcdj.simulation.disaster;

import static dev.etcdj.simulation.disaster.PodWorld.SECOND;

import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.server.backup.ContinuousBackup;
import dev.etcdj.server.backup.archive.StateHash;
import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.backup.upload.BackupSource;
import dev.etcdj.server.backup.upload.BackupUploader;
import dev.etcdj.server.backup.upload.TakeOverCheck;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.durable.snapshot.SnapshotTaker;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Stands for the thread `backup` of a process, and gives the product's uploader its member.
final class ProcessBackup implements BackupSource {
  /// A long outage overflows the smaller buffer, and a snapshot then has several parts.
  private static final long[] MEMORY_BYTES = {16 << 10, 1 << 20};

  final BackupUploader uploader;
  private final PodProcess process;
  private final StateMachine machine;
  private final CompletableFuture<Void> checked;
  private boolean isStepping;
  private boolean isClosed;

  ProcessBackup(PodProcess process, MemberLog log) {
    this.process = process;
    this.machine = process.core.machine();
    this.uploader =
        new BackupUploader(
            process.pod.settings.share().open(process),
            this,
            MEMORY_BYTES[process.random.nextInt(MEMORY_BYTES.length)],
            process.world.retentionNanos,
            new BackupUploader.Seams(
                process.world.time::now,
                process.pod.clock,
                process.random::nextLong,
                process::execute));
    this.checked = uploader.obeyTakeOvers(process.core.fence());
    long storeBytes = machine.state().backend().sizeInUseBytes();
    ContinuousBackup.follow(uploader, log, storeBytes, machine.applyLoop(), this::revision);
    var _ = machine.timers().every(BackupUploader.TICK_NANOS, uploader::tick);
  }

  /// @param mayServe runs when the first check for a take-over has passed, or takes too long
  void start(Runnable mayServe) {
    var _ = checked.thenRun(() -> process.execute(mayServe));
    process.after(TakeOverCheck.START_WAIT_NANOS, () -> checked.complete(null));
    process.execute(this::run);
  }

  private void run() {
    if (isClosed) {
      return;
    }
    long pauseNanos;
    isStepping = true;
    try {
      pauseNanos = uploader.step(false) ? 1_000 : SECOND;
    } catch (IOException _) {
      pauseNanos = SECOND / 2;
    }
    isStepping = false;
    process.after(pauseNanos, this::run);
  }

  /// Uploads the last entries, unless a step is blocked.
  void flush() {
    boolean hasMore = !isStepping && !isClosed;
    isClosed = true;
    try {
      while (hasMore) {
        hasMore = uploader.step(true);
      }
    } catch (IOException _) {
      // The member stops anyway.
    }
  }

  @Override
  public RaftView view() {
    return process.core.raft().view();
  }

  @Override
  public long revision() {
    return machine.state().revision();
  }

  @Override
  public long clusterId() {
    return machine.membership().clusterId();
  }

  @Override
  public boolean knows(long memberId) {
    return machine.membership().member(memberId) != null
        || machine.membership().isRemoved(memberId);
  }

  @Override
  public boolean isCorrupt() {
    return false;
  }

  @Override
  public boolean endsBefore(long index) {
    CompletableFuture<?> read = catchUp();
    process.runUntil(() -> read.isDone() || !process.isStarted);
    return read.state() == CompletableFuture.State.SUCCESS
        && machine.applier().appliedIndex() < index;
  }

  @Override
  public CompletableFuture<?> catchUp() {
    return machine.reads().ready();
  }

  @Override
  public long storeBytes() {
    return machine.state().backend().sizeInUseBytes();
  }

  @Override
  public long minLeaseSeconds() {
    return 2;
  }

  @Override
  public StateHash hash() {
    return StateHash.of(machine.state().kv().hash(0));
  }

  @Override
  public Taken snapshot() throws IOException {
    CompletableFuture<Taken> taken =
        new SnapshotTaker(machine.applyLoop(), machine.state())
            .take()
            .thenApply(
                rows -> new Taken(StoreRows.of(rows), revision(), process.pod.clock.millis()));
    process.runUntil(() -> taken.isDone() || !process.isStarted);
    if (!taken.isDone()) {
      throw new IOException("the member has stopped");
    }
    return taken.join();
  }

  @Override
  public List<TimelineClaim> claims() {
    return process.data.claims;
  }

  @Override
  public void save(List<TimelineClaim> claims) {
    process.requireAlive();
    process.data.claims = claims;
  }
}
