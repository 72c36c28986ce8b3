package dev.etcdj.mvcc.backend;

import dev.etcdj.proto.check.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// The engine in memory: one immutable tree per bucket, replaced by each commit. Not final, so that
/// a test can put something between the steps of a read.
class MemoryEngine implements Engine {
  private static final Path NOWHERE = Path.of("memory");
  private static final int PAGE_BYTES = 4096;

  /// What a pair costs beside its bytes, about what a B+tree takes.
  private static final int PAIR_BYTES = 16;

  /// @param dictionaries null unless [Bucket#KEY] holds [PackedRow]s
  private record Content(
      @Nullable Tree[] trees, DurableState state, @Nullable Dictionaries dictionaries) {}

  /// Whether a defragmentation converts the rows to format 3.
  private boolean converts;

  /// Of the committer; null in format 2.
  private @Nullable RowPacker packer;

  /// Written by the committer; read by any reader.
  private volatile Content content;

  private final MemoryBackend.Device device;

  private final AtomicInteger open = new AtomicInteger();

  MemoryEngine(MemoryBackend.Device device) {
    this.device = device;
    content =
        new Content(new @Nullable Tree[Bucket.values().length], new DurableState(0, 0, 0, 0), null);
  }

  /// An engine with the same durable content.
  MemoryEngine copy(MemoryBackend.Device onto) {
    MemoryEngine copy = new MemoryEngine(onto);
    copy.content = content;
    copy.converts = converts;
    Dictionaries dictionaries = content.dictionaries;
    copy.packer = dictionaries == null ? null : new RowPacker(dictionaries, true);
    return copy;
  }

  void convertOnDefragmentation() {
    converts = true;
  }

  @Override
  public Outcome commit(Memtable memtable) {
    Content before = content;
    @Nullable Tree[] trees = before.trees.clone();
    long used = before.state.usedBytes();
    long[] saved = {before.state.savedBytes()};
    for (int i = 0; i < memtable.logSize(); i++) {
      used += set(trees, Bucket.KEY, memtable.logKey(i), memtable.logValue(i), saved);
    }
    for (Bucket bucket : Bucket.values()) {
      Tree.Walk walk = new Tree.Walk(memtable.edits(bucket), new byte[0]);
      for (byte[] at = walk.key(); at != null; at = walk.key()) {
        used += set(trees, bucket, at, walk.value(), saved);
        walk.next();
      }
    }
    long capacityBytes = device.capacityBytes();
    if (used > capacityBytes && used > before.state.usedBytes()) {
      return new NoRoom(
          BackendSpace.Kind.DISK_FULL, used + " bytes needed, " + capacityBytes + " there");
    }
    long pages = (used + PAGE_BYTES - 1) / PAGE_BYTES;
    DurableState state =
        new DurableState(
            before.state.id() + 1,
            Math.max(before.state.fileBytes(), pages * PAGE_BYTES),
            used,
            saved[0]);
    return write(() -> content = new Content(trees, state, before.dictionaries))
        ? new Committed(state, CommitTimes.NONE)
        : new NoRoom(BackendSpace.Kind.DISK_FULL, "its disk is full");
  }

  private boolean write(Runnable change) {
    try {
      return device.commit(change);
    } catch (IOException e) {
      throw new StorageException(NOWHERE, -1, "cannot commit", e);
    }
  }

  /// @param saved holds the bytes that compression saves, and is updated
  /// @return bytes used more, or less
  private long set(
      @Nullable Tree[] trees, Bucket in, byte[] key, byte @Nullable [] value, long[] saved) {
    int bucket = in.ordinal();
    Tree found = Tree.find(trees[bucket], key);
    byte[] old = found == null ? null : found.value;
    byte[] row = value;
    if (in == Bucket.KEY && packer != null) {
      row = value == null ? null : pack(packer, value);
      saved[0] += savedBytes(row) - savedBytes(old);
    }
    trees[bucket] =
        row == null ? Tree.remove(trees[bucket], key) : Tree.put(trees[bucket], key, row);
    return cost(key, row) - cost(key, old);
  }

  private static byte[] pack(RowPacker packer, byte[] value) {
    packer.pack(value);
    return Arrays.copyOf(packer.row(), packer.length());
  }

  private static int savedBytes(byte @Nullable [] row) {
    return row == null || PackedRow.isPlain(row, row.length)
        ? 0
        : PackedRow.parse(row, row.length).savedBytes();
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
    return new MemorySnapshot(now.trees, now.dictionaries, open);
  }

  @Override
  public DurableState durableState() {
    return content.state;
  }

  @Override
  public long capacityBytes() {
    return device.capacityBytes();
  }

  @Override
  public long comfortableBytes() {
    return device.capacityBytes();
  }

  @Override
  public StoreFormat format() {
    return content.dictionaries == null ? StoreFormat.V2 : StoreFormat.V3;
  }

  @Override
  public Path file() {
    return NOWHERE;
  }

  @Override
  public Engine successor() {
    if (!write(this::compact)) {
      throw new StorageException(NOWHERE, -1, "cannot be defragmented: its disk is full");
    }
    return this;
  }

  private void compact() {
    Content now = converts ? repacked(content) : content;
    DurableState state = now.state;
    long fileBytes = Math.ceilDiv(state.usedBytes(), PAGE_BYTES) * PAGE_BYTES;
    content =
        new Content(
            now.trees,
            new DurableState(state.id(), fileBytes, state.usedBytes(), state.savedBytes()),
            now.dictionaries);
  }

  /// The same rows in format 3, with new dictionaries.
  private Content repacked(Content old) {
    Dictionaries dictionaries = new Dictionaries();
    packer = new RowPacker(dictionaries, true);
    @Nullable Tree[] trees = old.trees.clone();
    trees[Bucket.KEY.ordinal()] = null;
    long used = old.state.usedBytes();
    long[] saved = {0};
    Tree.Walk rows = new Tree.Walk(old.trees[Bucket.KEY.ordinal()], new byte[0]);
    for (byte[] key = rows.key(); key != null; key = rows.key()) {
      used -= cost(key, rows.value());
      used += set(trees, Bucket.KEY, key, unpack(rows.value(), old.dictionaries), saved);
      rows.next();
    }
    return new Content(trees, new DurableState(old.state.id(), 0, used, saved[0]), dictionaries);
  }

  private static byte @Nullable [] unpack(byte @Nullable [] row, @Nullable Dictionaries with) {
    return row == null || with == null ? row : RowUnpacker.unpack(row, row.length, with);
  }

  @Override
  public void takePlace() {}

  @Override
  public void close() {}

  /// Walks the rows of [Bucket#KEY] in format 3.
  private record PackedWalk(Tree.Walk rows, Dictionaries dictionaries) implements RowCursor {
    @Override
    public byte @Nullable [] key() {
      return rows.key();
    }

    @Override
    public byte @Nullable [] value() {
      return unpack(rows.value(), dictionaries);
    }

    @Override
    public boolean lendHead(byte[] key, ReadView.HeadVisitor to) {
      byte[] row = Objects.requireNonNull(rows.value());
      PackedRow header =
          PackedRow.isPlain(row, row.length) ? null : PackedRow.parse(row, row.length);
      return header != null && header.headLength() > 0
          ? to.visit(key, RowHead.of(header, row))
          : RowCursor.super.lendHead(key, to);
    }

    @Override
    public boolean lendPacked(byte[] key, ReadView.LentVisitor to) {
      return rows.lend(key, to);
    }

    @Override
    public void next() {
      rows.next();
    }
  }

  private record MemorySnapshot(
      @Nullable Tree[] trees, @Nullable Dictionaries packedWith, AtomicInteger open)
      implements Snapshot {
    @Override
    public byte @Nullable [] get(Bucket bucket, byte[] key) {
      Tree found = Tree.find(trees[bucket.ordinal()], key);
      return found == null ? null : unpack(found.value, bucket == Bucket.KEY ? packedWith : null);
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
      Tree.Walk rows = new Tree.Walk(trees[bucket.ordinal()], from);
      return bucket == Bucket.KEY && packedWith != null ? new PackedWalk(rows, packedWith) : rows;
    }

    @Override
    public List<byte[]> dictionaries() {
      return packedWith == null ? List.of() : packedWith.list();
    }

    @Override
    public void release() {
      open.decrementAndGet();
    }
  }
}
