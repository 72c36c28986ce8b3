package dev.etcdj.server.durable.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.core.agent.AgentRunner;
import dev.etcdj.core.statemachine.apply.ApplyLoop;
import dev.etcdj.core.statemachine.apply.ApplyTask;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.apply.ScriptedRaft;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.mvcc.watch.WatchHub;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Snapshot;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

/// Guarantee: a member that is to end does not wait for a leader's snapshot to be put in force, and
/// takes it over at the next start.
///
/// Method: the apply loop on its thread, with a snapshot that has no end.
class StoreInstallerTest {
  private static final long INDEX = 100;

  private final MemoryBackend backend = new MemoryBackend(Machine.options());
  private final Machine machine =
      new Machine(backend, new ScriptedRaft(), (_, _) -> {}, -1, () -> {}, () -> {}).bootstrap();
  private final CountDownLatch begun = new CountDownLatch(10_000);

  /// Keys without a value, `count` of them.
  private final class Keys implements SnapshotStore {
    private final long count;
    private boolean removed;

    Keys(long count) {
      this.count = count;
    }

    @Override
    public boolean has(long index) {
      return !removed;
    }

    @Override
    public Contents open(long index, Runnable step) {
      return new Contents() {
        @Override
        public Rows rows(Bucket bucket) {
          return new Counted(bucket == Bucket.LEASE ? count : 0);
        }

        @Override
        public void close() {}
      };
    }

    @Override
    public void removeUpTo(long index) {
      removed = true;
    }
  }

  private final class Counted implements SnapshotStore.Rows {
    private final long count;
    private long at;

    Counted(long count) {
      this.count = count;
    }

    @Override
    public boolean next() {
      begun.countDown();
      return at++ < count;
    }

    @Override
    public byte[] key() {
      return ByteBuffer.allocate(Long.BYTES).putLong(at % 50_000).array();
    }

    @Override
    public byte[] value() {
      return new byte[0];
    }
  }

  @Test
  void aMemberEndsWhileItInstalls() {
    SnapshotInstall install =
        new SnapshotInstall(backend, new Keys(Long.MAX_VALUE), backend::doWork);
    ApplyLoop loop =
        new ApplyLoop(
            machine.applier,
            new StoreInstaller(install, machine.state, watches()),
            () -> true,
            4,
            () -> {});
    AtomicReference<Throwable> failure = new AtomicReference<>();
    AgentRunner thread = new AgentRunner(loop, failure::set);
    Snapshot snapshot = new Snapshot(INDEX, 3, ConfState.EMPTY, Bytes.EMPTY);
    assertTrue(loop.offer(new ApplyTask.Install(snapshot, () -> {})));
    assertTimeoutPreemptively(
        Duration.ofSeconds(30),
        () -> {
          thread.start();
          begun.await();
          install.cutOff();
          thread.close();
        });
    assertNull(failure.get());

    MemoryBackend restarted = backend.reopen(Machine.options());
    assertEquals(0, consistentIndex(restarted), "what is there is no whole store");
    Keys whole = new Keys(20_000);
    assertTrue(new SnapshotInstall(restarted, whole, restarted::doWork).finish(INDEX, 3));
    assertEquals(INDEX, consistentIndex(restarted));
  }

  /// Installs on a full disk, and runs `whileFull` once the install has waited for a while.
  private static long installOnFullDisk(
      SnapshotStore snapshot, BiConsumer<AtomicLong, SnapshotInstall> whileFull) {
    AtomicLong nanos = new AtomicLong();
    AtomicLong waits = new AtomicLong();
    AtomicReference<SnapshotInstall> install = new AtomicReference<>();
    AtomicLong capacityBytes = new AtomicLong(10_000);
    try (MemoryBackend store =
        new MemoryBackend(BackendOptions.of(nanos::get, () -> {}), capacityBytes::get)) {
      Runnable drive =
          () -> {
            if (store.space().shortage() != null && waits.incrementAndGet() == 2) {
              whileFull.accept(capacityBytes, install.get());
            }
            nanos.addAndGet(10 * Machine.SECOND);
            store.doWork();
          };
      install.set(new SnapshotInstall(store, snapshot, drive));
      install.get().install(INDEX, 3);
      assertEquals(2, waits.get());
      return consistentIndex(store);
    }
  }

  @Test
  void anInstallWaitsForDiskSpace() {
    assertEquals(
        INDEX,
        installOnFullDisk(
            new Keys(5_000), (capacityBytes, _) -> capacityBytes.set(Long.MAX_VALUE)));
  }

  @Test
  void aMemberStopsWhileItWaitsAndKeepsTheSnapshot() {
    Keys snapshot = new Keys(5_000);
    assertThrows(
        SnapshotInstall.CutOff.class,
        () -> installOnFullDisk(snapshot, (_, install) -> install.cutOff()));
    assertTrue(snapshot.has(INDEX));
  }

  @Test
  void theOldIndexIsFreedAndItsStoreRefusesReads() {
    ByteString key = ByteString.copyFromUtf8("k");
    var _ =
        machine.proposer.propose(
            InternalRaftRequest.PUT_FIELD_NUMBER,
            PutRequest.newBuilder().setKey(key).build(),
            _ -> {});
    machine.run();
    assertEquals(1, machine.kv.keyCount());
    SnapshotInstall install = new SnapshotInstall(backend, new Keys(0), backend::doWork);
    assertTrue(
        new StoreInstaller(install, machine.state, watches())
            .install(new Snapshot(INDEX, 3, ConfState.EMPTY, Bytes.EMPTY)));
    assertEquals(0, machine.kv.keyCount());
    assertThrows(EtcdException.class, () -> machine.kv.valueAt(key, 2, (_, _, _) -> null));
  }

  private WatchHub watches() {
    WatchHub watches =
        new WatchHub(
            new WatchHub.Options(1 << 20, 100, 1 << 20, 0, 100), () -> 0, _ -> 0, () -> {});
    watches.attach(machine.kv);
    return watches;
  }

  private static long consistentIndex(MemoryBackend store) {
    try (ReadView view = store.read()) {
      return Meta.consistentIndex(view);
    }
  }
}
