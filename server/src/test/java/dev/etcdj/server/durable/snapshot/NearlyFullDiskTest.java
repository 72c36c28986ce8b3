package dev.etcdj.server.durable.snapshot;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.apply.ScriptedRaft;
import dev.etcdj.core.statemachine.space.DeleteSpace;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.testkit.SmallDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: what frees or reuses the store's pages gets through on a nearly full disk.
///
/// Method: LMDB on a small file system, driven by the test's thread.
class NearlyFullDiskTest {
  private static final int ROWS = 8_000;

  @TempDir Path folder;
  private long nanos;

  private LmdbBackend open() {
    return LmdbBackend.open(
        folder,
        new LmdbOptions(64 << 20, 16).withCompression(false),
        BackendOptions.of(() -> nanos, () -> {}));
  }

  private void leaveFree(int bytes) throws IOException {
    Files.write(folder.resolve("other"), new byte[(int) folder.toFile().getUsableSpace() - bytes]);
  }

  private static Machine machine(LmdbBackend backend) {
    return new Machine(backend, new ScriptedRaft(), (_, _) -> {}, -1, () -> {}, () -> {})
        .bootstrap();
  }

  private static void apply(Machine machine, InternalRaftRequest.Builder request) {
    machine.raft.commit(EntryType.NORMAL, Bytes.wrap(request.build().toByteArray()));
    machine.run();
    while (machine.backend.doWork()) {}
  }

  private static void put(Machine machine, String key, int bytes) {
    var put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFrom(new byte[bytes]));
    apply(machine, InternalRaftRequest.newBuilder().setPut(put));
  }

  private void commit(Machine machine) {
    nanos += Machine.SECOND;
    machine.nanos.addAndGet(Machine.SECOND);
    while (machine.backend.doWork()) {}
  }

  private void compact(Machine machine) {
    var compaction = CompactionRequest.newBuilder().setRevision(machine.kv.revision());
    apply(machine, InternalRaftRequest.newBuilder().setCompaction(compaction));
    for (int round = 0; round < 1_000 && !machine.kv.compactionIdle().isDone(); round++) {
      while (machine.kv.doWork()) {}
      commit(machine);
    }
    commit(machine);
    assertTrue(machine.kv.compactionIdle().isDone());
  }

  private void compactAndWrite(Machine machine) {
    compact(machine);
    put(machine, "after", 100);
    commit(machine);
    commit(machine);
    assertNull(machine.space.shortage());
    assertTrue(machine.backend.commit().isDone());
  }

  /// Every other row stays, so the compaction copies each page and frees none.
  @Test
  void aCompactionNeedsLessSpaceThanTheStore() throws Exception {
    try (SmallDisk _ = SmallDisk.mount(folder, 32);
        LmdbBackend backend = open()) {
      Machine machine = machine(backend);
      for (int i = 0; i < ROWS; i++) {
        put(machine, "k" + i / 2, 250);
        if (i % 100 == 99) {
          commit(machine);
        }
      }
      leaveFree(2 << 20);
      compact(machine);
      assertTrue(backend.commit().isDone());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1_000, 100_000})
  void aStoreThatHasFilledItsDiskCanBeEmptiedAgainAndAgain(int valueBytes) throws Exception {
    try (SmallDisk _ = SmallDisk.mount(folder, 8);
        LmdbBackend backend = open()) {
      Machine machine = machine(backend);
      for (int round = 0; round < 3; round++) {
        for (int i = 0; !machine.space.isFull(); i++) {
          put(machine, "k" + i, valueBytes);
          if (i * valueBytes % 100_000 == 0) {
            commit(machine);
          }
        }
        var all =
            DeleteRangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setRangeEnd(ByteString.copyFromUtf8("l"));
        apply(machine, InternalRaftRequest.newBuilder().setDeleteRange(all));
        compactAndWrite(machine);
      }
    }
  }

  /// Leaves the disk with the reserve of a store of `keys` keys, less a little.
  private void fill(Machine machine, int keys, int valueBytes) throws IOException {
    for (int i = 0; i < keys; i++) {
      put(machine, key(i), valueBytes);
    }
    commit(machine);
    leaveFree((2 << 20) + (int) machine.backend.sizeInUseBytes() / 4);
    for (int i = 0; !machine.space.isFull(); i++) {
      put(machine, "more" + i, 50_000);
      commit(machine);
    }
  }

  private static String key(int number) {
    return "k%060d".formatted(number);
  }

  private static DeleteRangeRequest keysBelow(int end) {
    return DeleteRangeRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("k"))
        .setRangeEnd(ByteString.copyFromUtf8(key(end)))
        .build();
  }

  /// Checks the delete as a member does before it proposes, and applies it.
  private static void delete(Machine machine, DeleteRangeRequest delete) {
    DeleteSpace deletes = new DeleteSpace(machine.state);
    deletes.reserve(delete, deletes.tombstoneBytes(delete));
    apply(machine, InternalRaftRequest.newBuilder().setDeleteRange(delete));
  }

  /// Nothing is applied behind a full memtable, so the delete must be committed first.
  @Test
  void aDeleteThatFillsAMemtableUsesTheReserve() throws Exception {
    try (SmallDisk _ = SmallDisk.mount(folder, 32);
        LmdbBackend backend = open()) {
      Machine machine = machine(backend);
      fill(machine, 11_000, 900);
      delete(machine, keysBelow(11_000));
      assertTrue(machine.space.isFull());
      compactAndWrite(machine);
    }
  }

  @Test
  void theAdviceForADeleteThatDoesNotFitEmptiesTheStore() throws Exception {
    try (SmallDisk _ = SmallDisk.mount(folder, 32);
        LmdbBackend backend = open()) {
      Machine machine = machine(backend);
      int keys = 10_000;
      fill(machine, keys, 10);
      int deleted = 0;
      int refusals = 0;
      while (deleted < keys) {
        try {
          delete(machine, keysBelow(keys));
          deleted = keys;
        } catch (EtcdException refusal) {
          Matcher advice = Pattern.compile("at most ([1-9]\\d*) keys").matcher(refusal.text());
          assertTrue(advice.find(), refusal.text());
          refusals++;
          deleted += Integer.parseInt(advice.group(1));
          delete(machine, keysBelow(deleted));
        }
        compact(machine);
      }
      assertTrue(refusals > 0);
      compactAndWrite(machine);
    }
  }

  @Test
  void smallDeletesLeaveRoomForTheCompaction() throws Exception {
    try (SmallDisk _ = SmallDisk.mount(folder, 32);
        LmdbBackend backend = open()) {
      Machine machine = machine(backend);
      fill(machine, 10_000, 10);
      EtcdException refusal =
          assertThrows(
              EtcdException.class,
              () -> {
                for (int end = 100; end <= 10_000; end += 100) {
                  delete(machine, keysBelow(end));
                  commit(machine);
                }
              });
      assertTrue(refusal.text().contains("compact"), refusal.text());
      long before = backend.sizeInUseBytes();
      compact(machine);
      assertTrue(backend.sizeInUseBytes() < before);
    }
  }

  @Test
  void deletesThatAreUnderWayShareTheSpace() throws Exception {
    try (SmallDisk _ = SmallDisk.mount(folder, 8);
        LmdbBackend backend = open()) {
      DeleteSpace deletes = new DeleteSpace(machine(backend).state);
      long bytes = backend.tombstoneBytesLeft(0) * 2 / 3;
      deletes.reserve(keysBelow(1), bytes);
      assertThrows(EtcdException.class, () -> deletes.reserve(keysBelow(1), bytes));
      deletes.release(bytes);
      deletes.reserve(keysBelow(1), bytes);
    }
  }

  @Test
  void freedSpaceIsNoticedWithoutAWrite() throws Exception {
    try (SmallDisk _ = SmallDisk.mount(folder, 8);
        LmdbBackend backend = open()) {
      Machine machine = machine(backend);
      fill(machine, 10, 10);
      assertTrue(backend.commit().isDone());
      Files.delete(folder.resolve("other"));
      commit(machine);
      assertNull(machine.space.shortage());
    }
  }

  @Test
  void aSnapshotTakesThePagesOfTheStoreThatItReplaces() throws Exception {
    try (SmallDisk _ = SmallDisk.mount(folder, 32);
        LmdbBackend backend = open()) {
      new StoreReplacement(backend, new Zeros(700), backend::doWork).run();
      leaveFree(3 << 20);
      new StoreReplacement(backend, new Zeros(690), backend::doWork).run();
      try (ReadView view = backend.read()) {
        assertArrayEquals(new byte[690], view.get(Bucket.KEY, RevisionKey.encode(ROWS, 0, false)));
      }
    }
  }

  private record Zeros(int valueBytes) implements SnapshotStore.Contents {
    @Override
    public SnapshotStore.Rows rows(Bucket bucket) {
      return new SnapshotStore.Rows() {
        private int revision;

        @Override
        public boolean next() {
          return bucket == Bucket.KEY && ++revision <= ROWS;
        }

        @Override
        public byte[] key() {
          return RevisionKey.encode(revision, 0, false);
        }

        @Override
        public byte[] value() {
          return new byte[valueBytes];
        }
      };
    }

    @Override
    public void close() {}
  }
}
