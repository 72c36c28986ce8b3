package dev.etcdj.server.autojoin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.Fence;
import dev.etcdj.server.durable.MarkerFile;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.joinfiles.AutoJoinFiles;
import dev.etcdj.server.durable.joinfiles.OperatorRequest;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.MemoryFileStore;
import dev.etcdj.wal.record.WalMetadata;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// Guarantee: auto-join deletes no data that it has not replaced, whenever that data appears.
///
/// Method: the founder of a cluster of one, on files in memory and with a virtual clock.
class AutoJoinStartTest {
  private static final Path ROOT = Path.of("/data");
  private static final DataDir DIR = new DataDir(ROOT);

  private final MemoryFileStore disk = new MemoryFileStore();
  private final AutoJoinFiles files = new AutoJoinFiles(disk, ROOT);
  private final AtomicLong now = new AtomicLong();
  private final Timers timers = new Timers(now::get, () -> {});
  private final List<Advice> advice = new ArrayList<>();
  private Runnable duringRestore = () -> {};

  /// A backup whose object store is down.
  private final class Unreachable implements JoinBackup {
    @Override
    public void restore(ServerConfig founding) throws IOException, StartException {
      duringRestore.run();
      throw new IOException("the store is down");
    }

    @Override
    public long newestRevision() throws IOException {
      throw new IOException();
    }
  }

  private CompletableFuture<StartPlan> start(JoinBackup backup) throws Exception {
    ServerConfig config =
        ServerConfig.builder()
            .cluster(
                c ->
                    c.initialMembers("default=http://localhost:2380")
                        .autoJoin(join -> join.enabled(true).insecure(true)))
            .storage(c -> c.dataDir(ROOT))
            .build();
    JoinContext context =
        new JoinContext(files, size -> size.accept(1), backup, Runnable::run, advice::add);
    var plan = new AutoJoinStart(config, context, (_, _, _, _, _) -> {}, timers, () -> 1).run();
    runForAMinute();
    return plan;
  }

  private void runForAMinute() {
    for (int step = 0; step < 600; step++) {
      now.addAndGet(100_000_000L);
      var _ = timers.doWork();
    }
  }

  private void createWal() {
    Wal.create(disk, DIR.wal(), new WalMetadata(1, 2), new WalConfig(1 << 16, false)).close();
  }

  private void createStore(DataDir dir) throws IOException {
    disk.createDirectories(dir.snap());
    disk.open(dir.db(), FileStore.Access.CREATE).close();
  }

  @Test
  void aMemberThatWaitsForItsBackupStartsWithDataThatAppears() throws Exception {
    var plan = start(new Unreachable());
    assertFalse(plan.isDone());
    assertEquals(Advice.Step.FIX_BACKUP, advice.getLast().step());
    assertEquals("the store is down", advice.getLast().reason());

    createWal();
    runForAMinute();
    assertNull(plan.resultNow().cluster());
    assertTrue(Wal.exists(disk, DIR.wal()));
  }

  @Test
  void dataThatAppearsDuringARestoreIsKept() throws Exception {
    duringRestore = this::createWal;
    assertNull(start(new Unreachable()).resultNow().cluster());
    assertTrue(Wal.exists(disk, DIR.wal()));
  }

  @Test
  void whatAnInterruptedStartHasLeftIsRenamed() throws Exception {
    files.beginJoining();
    createStore(DIR);
    assertNotNull(start(JoinBackup.NONE).resultNow().cluster());
    assertTrue(disk.exists(ROOT.resolve("set-aside-1/snap/db")));
  }

  @Test
  void noClusterFormsBesideTheOperatorsRestore() throws Exception {
    DataDir parts = new DataDir(DIR.restoring());
    createStore(parts);
    var plan = start(JoinBackup.NONE);
    assertFalse(plan.isDone());
    assertEquals(Advice.Step.FINISH_RESTORE, advice.getLast().step());
    assertTrue(disk.exists(parts.db()));

    files.removeCutOffRestore();
    runForAMinute();
    assertNotNull(plan.resultNow().cluster());
  }

  @Test
  void aRemovedFounderFormsNoClusterUntilTheOperatorSaysSo() throws Exception {
    createStore(DIR);
    files.setAsideRemoved(0xa, 12);
    var plan = start(JoinBackup.NONE);
    assertFalse(plan.isDone());
    assertEquals(Advice.Step.JOIN_OR_UNFENCE, advice.getLast().step());

    assertEquals(Fence.Kind.REMOVED, Fence.lift(disk, DIR));
    runForAMinute();
    assertNotNull(plan.resultNow().cluster());
  }

  @Test
  void aReplacedFounderFormsNoClusterUntilItsFenceIsLifted() throws Exception {
    setAsideWith(new Fence.Mark(Fence.Kind.REPLACED, 12));
    // This is what a second `set-aside` does.
    files.setAsideNothing();
    var plan = start(JoinBackup.NONE);
    assertFalse(plan.isDone());
    assertTrue(advice.getLast().remedy().contains("unfence --data-dir /data"));

    assertEquals(Fence.Kind.REPLACED, Fence.lift(disk, DIR));
    runForAMinute();
    assertNotNull(plan.resultNow().cluster());
  }

  @Test
  void aFounderThatWasRemovedWithoutAutoJoinFormsNoCluster() throws Exception {
    setAsideWith(Fence.Mark.REMOVED);
    assertFalse(start(JoinBackup.NONE).isDone());
    assertEquals(Advice.Step.JOIN_OR_UNFENCE, advice.getLast().step());
  }

  private void setAsideWith(Fence.Mark proof) throws Exception {
    createStore(DIR);
    Fence fence = Fence.open(disk, DIR, false);
    fence.raise(proof);
    assertTrue(fence.save());
    var _ = files.setAside();
  }

  @Test
  void aRequestToAStoppedMemberIsRefused() throws Exception {
    createWal();
    files.request(OperatorRequest.RECOVER_QUORUM, true);
    assertTrue(start(JoinBackup.NONE).isDone());
    assertFalse(MarkerFile.RECOVERING.exists(disk, DIR));
    assertNull(files.takeRequest());
    AutoJoinFiles.Outcome answer = files.takeAnswer(OperatorRequest.RECOVER_QUORUM);
    assertTrue(answer != null && !answer.done());
  }

  @Test
  void aRemovedCopyIsDeletedOnlyIfTheSameClusterHasAllItsWrites() throws Exception {
    createStore(DIR);
    files.setAsideRemoved(0xa, 12);
    files.deleteReplaced(0xb, 20);
    files.deleteReplaced(0xa, 11);
    files.deleteReplaced(0xa, 1_000_000_002L);
    assertEquals(List.of("removed", "removed-a-12"), disk.list(ROOT));
    files.deleteReplaced(0xa, 20);
    files.forgetRemoval();
    assertEquals(List.of(), disk.list(ROOT));
  }
}
