package dev.etcdj.mvcc.backend;

import dev.etcdj.proto.check.StorageException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// The engine in memory: one immutable tree per bucket, replaced by each commit. Not final, so that
/// a test can put something between the steps of a read.
class MemoryEngine implements Engine {
  private static final Path NOWHERE = Path.of("memory");
  private static final int PAGE_BYTES = 4096;

  /// What a pair costs beside its bytes, about what a B+tree takes.
  private static final int PAIR_BYTES = 16;

  private record Content(@Nullable Tree[] trees, DurableState state) {}

  /// Written by the committer; read by any reader.
  private volatile Content content;

  /// Set by the test; read by the committer.
  private volatile long capacityBytes = Long.MAX_VALUE;

  private volatile @Nullable StorageException fault;

  private final AtomicInteger open = new AtomicInteger();

  MemoryEngine() {
    content = new Content(new @Nullable Tree[Bucket.values().length], new DurableState(0, 0, 0));
  }

  /// An engine with the same durable content and no faults.
  MemoryEngine copy() {
    MemoryEngine copy = new MemoryEngine();
    copy.content = content;
    return copy;
  }

  void capacityBytes(long bytes) {
    capacityBytes = bytes;
  }

  /// The next commit throws it and changes nothing.
  void fault(StorageException next) {
    fault = next;
  }

  @Override
  public Outcome commit(Memtable memtable) {
    StorageException broken = fault;
    if (broken != null) {
      fault = null;
      throw broken;
    }
    Content before = content;
    @Nullable Tree[] trees = before.trees.clone();
    long used = before.state.usedBytes();
    int key = Bucket.KEY.ordinal();
    for (int i = 0; i < memtable.logSize(); i++) {
      used += set(trees, key, memtable.logKey(i), memtable.logValue(i));
    }
    for (Bucket bucket : Bucket.values()) {
      Tree.Walk walk = new Tree.Walk(memtable.edits(bucket), new byte[0]);
      for (byte[] at = walk.key(); at != null; at = walk.key()) {
        used += set(trees, bucket.ordinal(), at, walk.value());
        walk.next();
      }
    }
    if (used > capacityBytes && used > before.state.usedBytes()) {
      return new NoRoom(
          BackendSpace.Kind.DISK_FULL, used + " bytes needed, " + capacityBytes + " there");
    }
    long pages = (used + PAGE_BYTES - 1) / PAGE_BYTES;
    DurableState state =
        new DurableState(
            before.state.id() + 1, Math.max(before.state.fileBytes(), pages * PAGE_BYTES), used);
    content = new Content(trees, state);
    return new Committed(state, CommitTimes.NONE);
  }

  /// Bytes used more, or less.
  private static long set(@Nullable Tree[] trees, int bucket, byte[] key, byte @Nullable [] value) {
    Tree old = Tree.find(trees[bucket], key);
    trees[bucket] =
        value == null ? Tree.remove(trees[bucket], key) : Tree.put(trees[bucket], key, value);
    return cost(key, value) - (old == null ? 0 : cost(key, old.value));
  }

  private static long cost(byte[] key, byte @Nullable [] value) {
    return value == null ? 0 : PAIR_BYTES + key.length + value.length;
  }

  @Override
  public int openSnapshots() {
    return open.get();
  }

  @Override
  public @Nullable Snapshot read(long lowestId, long highestId) {
    Content now = content;
    long id = now.state.id();
    if (id < lowestId || id > highestId) {
      return null;
    }
    open.incrementAndGet();
    return new MemorySnapshot(now.trees, open);
  }

  @Override
  public DurableState durableState() {
    return content.state;
  }

  @Override
  public long capacityBytes() {
    return capacityBytes;
  }

  @Override
  public long comfortableBytes() {
    return capacityBytes;
  }

  @Override
  public Path file() {
    return NOWHERE;
  }

  @Override
  public Engine successor() {
    Content now = content;
    long pages = (now.state.usedBytes() + PAGE_BYTES - 1) / PAGE_BYTES;
    content =
        new Content(
            now.trees, new DurableState(now.state.id(), pages * PAGE_BYTES, now.state.usedBytes()));
    return this;
  }

  @Override
  public void takePlace() {}

  @Override
  public void close() {}

  private record MemorySnapshot(@Nullable Tree[] trees, AtomicInteger open) implements Snapshot {
    @Override
    public byte @Nullable [] get(Bucket bucket, byte[] key) {
      Tree found = Tree.find(trees[bucket.ordinal()], key);
      return found == null ? null : found.value;
    }

    @Override
    public boolean pin(Bucket bucket, byte[] key, PinnedValues into) {
      byte[] value = get(bucket, key);
      if (value != null) {
        into.add(value);
      }
      return value != null;
    }

    @Override
    public RowCursor scan(Bucket bucket, byte[] from) {
      return new Tree.Walk(trees[bucket.ordinal()], from);
    }

    @Override
    public void release() {
      open.decrementAndGet();
    }
  }
}
