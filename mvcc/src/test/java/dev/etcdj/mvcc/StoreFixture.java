package dev.etcdj.mvcc;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.mvcc.txn.Txn;
import dev.etcdj.mvcc.txn.TxnOp;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A store over the in-memory backend with a clock the test moves.
final class StoreFixture {
  long nanos;

  /// How much time passes with each look of the store at the clock.
  long nanosPerLook;
  MemoryBackend backend;
  MapLeaseAttachments leases = new MapLeaseAttachments();
  KvStore store;
  final List<List<StoreEvent>> events = new ArrayList<>();
  final int batchLimit;

  /// Takes effect at the next restart.
  long maxResultBytes = Long.MAX_VALUE;

  private final long sleepNanos;

  StoreFixture() {
    this(1000);
  }

  StoreFixture(int compactionBatchLimit) {
    this(compactionBatchLimit, 10_000_000);
  }

  StoreFixture(int compactionBatchLimit, long compactionSleepNanos) {
    sleepNanos = compactionSleepNanos;
    batchLimit = compactionBatchLimit;
    backend = new MemoryBackend(backendOptions());
    open();
  }

  private BackendOptions backendOptions() {
    return BackendOptions.of(() -> nanos, () -> {});
  }

  private void open() {
    store =
        KvStore.open(
            backend,
            leases,
            (revision, changes) -> {
              for (StoreEvent event : changes) {
                if (event.revision().main() != revision || store.revision() != revision) {
                  throw new AssertionError("events of " + event + " at revision " + revision);
                }
              }
              events.add(List.copyOf(changes));
            },
            new KvStore.Options(
                batchLimit,
                sleepNanos,
                () -> nanos += nanosPerLook,
                () -> {},
                StoreMetrics.NONE,
                Long.MAX_VALUE,
                maxResultBytes));
  }

  /// Ends without a commit and opens what was durable; with `random` maybe more than that.
  void crash(@Nullable RandomGenerator random) {
    backend =
        backend.reopen(
            backendOptions(),
            MemoryBackend.Device.UNLIMITED,
            pending -> random == null ? 0 : random.nextInt(pending + 1));
    reopenWithLeases();
  }

  /// Commits everything, then opens it again.
  void restart() {
    sync();
    backend = backend.reopen(backendOptions());
    reopenWithLeases();
  }

  private void reopenWithLeases() {
    MapLeaseAttachments before = leases;
    leases = new MapLeaseAttachments();
    leases.granted.addAll(before.granted);
    open();
  }

  /// Makes all that was published durable.
  void sync() {
    CompletableFuture<Void> done = backend.commit();
    while (!done.isDone()) {
      backend.doWork();
    }
    done.join();
  }

  <T> T write(Function<WriteTxn, T> change) {
    WriteTxn write = store.beginWrite();
    try {
      return change.apply(write);
    } finally {
      write.commit();
    }
  }

  OpResult.Put put(String key, String value) {
    return write(w -> w.put(new TxnOp.Put(bytes(key), bytes(value), 0, true, false, false)));
  }

  OpResult.DeleteRange delete(String key, String end) {
    return write(w -> w.deleteRange(new TxnOp.DeleteRange(bytes(key), bytes(end), true)));
  }

  OpResult.Nested txn(Txn txn) {
    return write(w -> w.txn(txn));
  }

  CompletableFuture<Void> compact(long revision) {
    return write(w -> store.compact(revision, w.batch()));
  }

  /// Lets the compaction agent run to its end.
  void finishCompaction() {
    CompletableFuture<Void> idle = store.compactionIdle();
    while (!idle.isDone()) {
      nanos += 10_000_000;
      store.doWork();
      backend.doWork();
    }
    idle.join();
  }

  void pruneIndex() {
    while (store.compactIndexStep()) {
      // Each step does some.
    }
  }

  static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
