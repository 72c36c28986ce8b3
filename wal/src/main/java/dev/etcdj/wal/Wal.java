package dev.etcdj.wal;

import dev.etcdj.proto.check.Check;
import dev.etcdj.proto.check.InvariantViolation;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.FullDisk;
import dev.etcdj.wal.io.StoredFile;
import dev.etcdj.wal.record.RecordEncoder;
import dev.etcdj.wal.record.RunningCrc;
import dev.etcdj.wal.record.WalMetadata;
import dev.etcdj.wal.record.WalSnapshot;
import dev.etcdj.wal.recovery.EntryIndex;
import dev.etcdj.wal.recovery.LogOpener;
import dev.etcdj.wal.recovery.ReplayLimits;
import dev.etcdj.wal.segment.Segment;
import dev.etcdj.wal.segment.SegmentName;
import dev.etcdj.wal.segment.SegmentPreparer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The log of one member. Whoever opens it hands it to the writer's thread.
///
/// After a failed or short write or a failed fdatasync every further call throws: nothing is known
/// about the file's contents then, so nothing is ever retried.
@OwnedBy("wal-sync")
public final class Wal implements AutoCloseable {
  private static final SegmentName FIRST_SEGMENT = new SegmentName(0, 0);
  private static final String TEMPORARY = ".tmp";

  /// Most bytes buffered before they are handed to the operating system.
  private static final int BUFFER_BYTES = 1 << 20;

  private final FileStore files;
  private final Path directory;
  private final WalConfig config;
  private final WalMetadata metadata;
  private final RecordEncoder encoder;
  private final SegmentPreparer preparer;
  private final TailSpace space;
  private final Segments segments;
  private final EntryIndex index;
  private final WalReader reader;

  /// Offset in the last segment at which the encoder's pending bytes go.
  private long position;

  private HardState state;

  /// Index of the last entry written, or of a newer snapshot.
  /// Invariant: state.commit ≤ lastIndex.
  private long lastIndex;

  /// Index of the newest snapshot record that is durable; nothing above it is ever released.
  private long durableSnapshotIndex;

  private long writtenSnapshotIndex;
  private WalWriter.WalMetrics metrics = NoWalMetrics.INSTANCE;
  private @Nullable Throwable broken;
  private boolean closed;

  private Wal(
      FileStore files,
      Path directory,
      WalConfig config,
      WalMetadata metadata,
      List<Segment> segments,
      EntryIndex index,
      RunningCrc crc) {
    this.files = files;
    this.directory = directory;
    this.config = config;
    this.metadata = metadata;
    this.segments = new Segments(files, directory, config, segments, index);
    this.index = index;
    this.reader = new WalReader(index);
    this.encoder = new RecordEncoder(crc);
    this.preparer = new SegmentPreparer(files, directory, config.segmentBytes());
    this.space = new TailSpace(files, directory, config.segmentBytes(), preparer);
    this.state = HardState.EMPTY;
  }

  /// Whether `dir` holds a log.
  public static boolean exists(FileStore files, Path dir) {
    try {
      return !SegmentName.among(files.list(dir)).isEmpty();
    } catch (IOException failure) {
      throw new StorageException(dir, -1, "cannot be listed: " + failure.getMessage(), failure);
    }
  }

  /// The names in `dir` that keep [#create] from using it: all but what an unfinished attempt left
  /// and what belongs to the file system.
  public static List<String> otherFiles(FileStore files, Path dir) {
    try {
      return files.list(dir).stream()
          .filter(name -> !isLeftover(name) && !FileStore.belongsToVolume(name))
          .toList();
    } catch (IOException failure) {
      throw new StorageException(dir, -1, "cannot be listed: " + failure.getMessage(), failure);
    }
  }

  /// Whether a WAL gives this name to a file. Anything else in its directory is the operator's.
  public static boolean isOwnFile(String name) {
    return isLeftover(name) || name.matches("\\p{XDigit}{16}-\\p{XDigit}{16}\\.wal(\\.broken)?");
  }

  /// Whether a WAL gives this name to a segment that is not in place yet.
  private static boolean isLeftover(String name) {
    return name.matches("\\d+\\.tmp|\\p{XDigit}{16}-\\p{XDigit}{16}\\.wal\\.tmp");
  }

  /// Makes a new log without entries, durable on return.
  ///
  /// @throws StorageException when there is a log already, or the disk fails
  public static Wal create(FileStore files, Path dir, WalMetadata metadata, WalConfig config) {
    return create(files, dir, metadata, config, List.of(), HardState.EMPTY);
  }

  /// Makes a new log that begins with `entries`: written under a temporary name, renamed, and
  /// durable on return. A crash leaves either no log or all of it. `dir` itself is never replaced,
  /// so it may be a mount point or a symbolic link.
  ///
  /// @param state what the member has promised once the log is there
  /// @throws StorageException when there is a log already, or the disk fails
  public static Wal create(
      FileStore files,
      Path dir,
      WalMetadata metadata,
      WalConfig config,
      List<Entry> entries,
      HardState state) {
    if (exists(files, dir)) {
      throw new StorageException(dir, -1, "already holds a WAL");
    }
    List<String> others = otherFiles(files, dir);
    if (!others.isEmpty()) {
      throw new StorageException(
          dir, -1, "must be empty to hold a new WAL, but contains " + others.getFirst());
    }
    Path temporary = dir.resolve(FIRST_SEGMENT.fileName() + TEMPORARY);
    try {
      createDurably(files, dir.toAbsolutePath());
      for (String name : files.list(dir)) {
        if (isLeftover(name)) {
          files.delete(dir.resolve(name));
        }
      }
      StoredFile file = files.open(temporary, FileStore.Access.CREATE);
      try {
        Wal wal = preallocated(files, dir, temporary, metadata, config, file);
        wal.append(null, entries, state);
        wal.putInPlace(temporary);
        return wal;
      } catch (Throwable failure) {
        file.close();
        throw failure;
      }
    } catch (IOException failure) {
      String reason = FullDisk.reason(files, dir, config.segmentBytes(), failure);
      throw new StorageException(dir, -1, "cannot be made: " + reason, failure);
    }
  }

  private static Wal preallocated(
      FileStore files,
      Path dir,
      Path temporary,
      WalMetadata metadata,
      WalConfig config,
      StoredFile file)
      throws IOException {
    if (!file.tryLock()) {
      throw new StorageException(temporary, -1, "in use by another process");
    }
    file.preallocate(config.segmentBytes());
    Segment first = new Segment(FIRST_SEGMENT, dir.resolve(FIRST_SEGMENT.fileName()), file);
    Wal wal =
        new Wal(files, dir, config, metadata, List.of(first), new EntryIndex(), new RunningCrc());
    wal.encoder.checksum();
    wal.encoder.metadata(metadata);
    wal.encoder.snapshot(WalSnapshot.NONE);
    return wal;
  }

  private void putInPlace(Path temporary) throws IOException {
    write();
    syncTail();
    try {
      // Whoever made the directory may not have synced its name. The parent of a mount point is on
      // a file system that holds none of the WAL, and that may have no directory fsync (squashfs).
      if (!files.isMountPoint(directory)) {
        syncNames(above(directory.toAbsolutePath()));
      }
    } catch (AccessDeniedException unreadable) {
      // Only a directory that may be read can be synced.
    }
    files.rename(temporary, directory.resolve(FIRST_SEGMENT.fileName()));
    syncNames(directory);
  }

  private static void createDurably(FileStore files, Path directory) throws IOException {
    Path present = directory;
    while (!files.exists(present)) {
      present = above(present);
    }
    files.createDirectories(directory);
    for (Path made = directory; !made.equals(present); made = above(made)) {
      files.syncDirectory(above(made));
    }
  }

  private static Path above(Path path) {
    return path.resolveSibling(".").normalize();
  }

  /// Opens the log for reading from the newest snapshot record whose index is at most `maxIndex`
  /// and at most the logged commit, then for appending. Cuts a torn tail of the last segment.
  ///
  /// @throws StorageException on any other damage, or when the log is locked
  public static WalRecovery open(FileStore files, Path dir, WalConfig config, long maxIndex) {
    return open(files, dir, config, ReplayLimits.all(maxIndex));
  }

  /// Opens the log of a member whose store is at hand, with little memory. Normal entries come
  /// without their data if the store holds their effects. So do the oldest committed ones after
  /// them, as soon as the data of all is longer than `dataBytes`. [#reader] has that data.
  ///
  /// @param storedIndex last entry whose effects the store holds durably
  /// @throws StorageException on damage other than a torn tail, or when the log is locked
  public static WalRecovery open(
      FileStore files, Path dir, WalConfig config, long storedIndex, long dataBytes) {
    return open(files, dir, config, new ReplayLimits(Long.MAX_VALUE, storedIndex, dataBytes));
  }

  private static WalRecovery open(
      FileStore files, Path dir, WalConfig config, ReplayLimits limits) {
    var opened = LogOpener.open(files, dir, config.segmentBytes(), config.unsafeNoFsync(), limits);
    var found = opened.outcome();
    Wal wal =
        new Wal(
            files, dir, config, found.metadata(), opened.segments(), opened.index(), opened.crc());
    wal.position = opened.end();
    wal.state = found.hardState();
    wal.lastIndex = found.lastIndex();
    wal.writtenSnapshotIndex = wal.durableSnapshotIndex = found.snapshot().index();
    return new WalRecovery(
        wal,
        found.metadata(),
        found.snapshot(),
        found.hardState(),
        found.entries(),
        found.emptiedThrough(),
        opened.compactedIndex(),
        opened.repaired());
  }

  /// Reads a log that may belong to another process, as etcd does. It is neither locked nor
  /// changed.
  ///
  /// @param maxSnapshotIndex snapshot records above it are not used
  /// @param needsData chooses the entries that keep their data
  /// @throws StorageException on damage other than an end that etcd would cut off
  public static WalContents read(
      FileStore files, Path dir, long maxSnapshotIndex, Predicate<Entry> needsData) {
    var read = LogOpener.read(files, dir, maxSnapshotIndex, needsData);
    var log = read.outcome();
    return new WalContents(
        log.snapshot(), log.entries(), log.hardState().commit(), read.damagedEnd());
  }

  /// Cuts off a [WalContents#damagedEnd], durably. The segment is first copied to `NAME.broken`.
  ///
  /// @throws StorageException when the log is locked, has other damage, or the disk fails
  public static void repair(FileStore files, Path dir, WalConfig config) {
    LogOpener.repair(files, dir, config.segmentBytes());
  }

  /// The agent that keeps the next segment ready. The log also works when no thread runs it.
  public SegmentPreparer preparer() {
    return preparer;
  }

  /// Reads back what was appended and synced.
  public WalReader reader() {
    return reader;
  }

  /// Buffers records in the order snapshot, entries, hard state; nothing is promised until
  /// [#sync].
  ///
  /// A crash may keep the first of them only. So a new term is written before the entries as well:
  /// the log never holds an entry of a term that it does not know.
  ///
  /// @throws InvariantViolation when the records cannot follow what was written before
  public void append(
      @Nullable WalSnapshot snapshot, List<Entry> entries, @Nullable HardState hardState) {
    checkUsable();
    if (snapshot != null) {
      appendSnapshot(snapshot, entries.isEmpty() ? null : hardState);
    }
    if (!entries.isEmpty()) {
      if (hardState != null && hardState.term() > state.term()) {
        appendState(new HardState(hardState.term(), hardState.vote(), state.commit()));
      }
      appendEntries(entries);
    }
    if (hardState != null && !hardState.isEmpty()) {
      appendState(hardState);
    }
  }

  /// Makes an applied entry the point from which etcd reads this log. Durable on return.
  ///
  /// etcd skips the entries up to that point, so it does not see them overwrite later ones. If no
  /// entry follows, it would take such overwritten entries for the end of the log. It starts at the
  /// last segment whose name is not above the point, so a new segment with that name hides them.
  public void appendBase(WalSnapshot applied) {
    checkUsable();
    long commit = Math.max(state.commit(), applied.index());
    appendState(new HardState(state.term(), state.vote(), commit));
    if (applied.index() == lastIndex) {
      cut(lastIndex);
    }
    appendSnapshot(applied, null);
    makeDurable();
  }

  /// A restart ignores a snapshot record that the logged commit has not reached. So the commit that
  /// reaches it must be written before the entries that follow it.
  private void appendSnapshot(WalSnapshot snapshot, @Nullable HardState toPrecedeEntries) {
    encoder.snapshot(snapshot);
    lastIndex = Math.max(lastIndex, snapshot.index());
    writtenSnapshotIndex = Math.max(writtenSnapshotIndex, snapshot.index());
    if (toPrecedeEntries != null && snapshot.index() > state.commit()) {
      appendState(
          new HardState(toPrecedeEntries.term(), toPrecedeEntries.vote(), snapshot.index()));
    }
    writeWhenFull();
  }

  private void appendEntries(List<Entry> entries) {
    long expected = entries.getFirst().index();
    Check.that(expected > 0 && expected <= lastIndex + 1, "entry %d after %d", expected, lastIndex);
    long term = 0;
    for (Entry entry : entries) {
      if (entry.index() != expected || entry.term() < term) {
        throw new InvariantViolation(
            "entry "
                + entry.index()
                + " of term "
                + entry.term()
                + " where index "
                + expected
                + " of term "
                + term
                + " or later belongs");
      }
      index.add(entry, tail(), position + encoder.pendingBytes(), encoder.crc());
      encoder.entry(entry);
      writeWhenFull();
      expected++;
      term = entry.term();
    }
    lastIndex = expected - 1;
  }

  private void appendState(HardState next) {
    boolean forward =
        next.term() > state.term()
            || (next.term() == state.term() && (state.vote() == 0 || next.vote() == state.vote()));
    Check.that(
        forward && next.commit() >= state.commit() && next.commit() <= lastIndex,
        "%s after %s and entry %d",
        next,
        state,
        lastIndex);
    encoder.state(next);
    state = next;
  }

  /// Writes what is buffered and, unless configured away, fdatasyncs; cuts when due.
  ///
  /// @throws StorageException and the log accepts nothing further
  public void sync() {
    makeDurable();
    cutWhenDue();
  }

  /// Does what [#sync] does, without the cut: those who wait for the sync need not wait for it.
  void makeDurable() {
    checkUsable();
    write();
    syncTail();
    durableSnapshotIndex = writtenSnapshotIndex;
    preparer.left(config.segmentBytes() - position);
  }

  /// Allocates the space that `next` needs. Returns false if the disk is too full.
  boolean allocate(WalAppend next) {
    checkUsable();
    try {
      var place = space.allocate(tail().file(), position + encoder.pendingBytes(), next);
      if (place == TailSpace.Place.NEXT_SEGMENT) {
        cut(lastIndex + 1);
      }
      return place != TailSpace.Place.NOWHERE;
    } catch (IOException failure) {
      throw breakWith("cannot be extended", 1, failure);
    }
  }

  /// While the disk has no space for another segment, the last one grows.
  void cutWhenDue() {
    checkUsable();
    try {
      if (position + encoder.pendingBytes() >= config.segmentBytes() && preparer.prepareIfSpace()) {
        cut(lastIndex + 1);
      }
    } catch (IOException failure) {
      throw breakWith("cannot be followed by another segment", config.segmentBytes(), failure);
    }
  }

  /// From now on the log accepts nothing, and closing it writes nothing.
  void fail(Throwable cause) {
    if (broken == null) {
      broken = cause;
    }
  }

  void report(WalWriter.WalMetrics to) {
    metrics = to;
  }

  private void writeWhenFull() {
    if (encoder.pendingBytes() >= BUFFER_BYTES) {
      write();
    }
  }

  private void write() {
    ByteBuffer pending = encoder.pending();
    int bytes = pending.remaining();
    if (bytes == 0) {
      return;
    }
    long nanos;
    try {
      nanos = tail().file().write(pending, position);
    } catch (IOException failure) {
      throw breakWith("cannot be written", bytes, failure);
    }
    position += bytes;
    encoder.drained();
    metrics.wrote(bytes, nanos);
  }

  private void syncTail() {
    if (config.unsafeNoFsync()) {
      return;
    }
    try {
      metrics.fsynced(tail().file().sync());
    } catch (IOException failure) {
      throw breakWith("cannot be synced", 1, failure);
    }
  }

  /// Closes the last segment at its length and continues in the next one. The next one gets its
  /// name only when its head is durable, so whenever a crash comes, the last segment has a whole
  /// head.
  private void cut(long firstIndex) {
    write();
    try {
      tail().file().truncate(position);
      syncTail();
      SegmentPreparer.Prepared next = preparer.take();
      SegmentName name = new SegmentName(tail().name().sequence() + 1, firstIndex);
      Path path = directory.resolve(name.fileName());
      segments.add(new Segment(name, path, next.file()));
      position = 0;
      encoder.checksum();
      encoder.metadata(metadata);
      if (!state.isEmpty()) {
        encoder.state(state);
      }
      write();
      syncTail();
      files.rename(next.path(), path);
      syncNames(directory);
    } catch (IOException failure) {
      throw breakWith("cannot be followed by another segment", config.segmentBytes(), failure);
    }
  }

  /// Index of the newest snapshot record that is durable, 0 for none.
  long durableSnapshotIndex() {
    return durableSnapshotIndex;
  }

  private void syncNames(Path of) throws IOException {
    if (!config.unsafeNoFsync()) {
      files.syncDirectory(of);
    }
  }

  /// Deletes segments that hold only entries up to `index`, except for the newest such one and
  /// for as many of the older ones as [WalConfig#maxSegments] allows. A restart must find the
  /// entries that follow the newest durable snapshot record, so a higher `index` is taken for the
  /// index of that record.
  public void releaseTo(long index) {
    while (releaseOne(index, Retention.NONE)) {
      // Each call deletes one segment.
    }
  }

  /// As [#releaseTo], but deletes one segment at most, and returns whether it did.
  boolean releaseOne(long index, Retention retention) {
    checkUsable();
    return segments.deleteOldest(Math.min(index, durableSnapshotIndex), retention);
  }

  /// Closes the log and deletes it: for one from which nothing was ever promised.
  public void discard() {
    fail(new StorageException(directory, -1, "was discarded"));
    close();
    try {
      // A segment goes after what belongs to it: while one is left, this is still a log.
      for (String name : files.list(directory).reversed()) {
        if (isOwnFile(name)) {
          files.delete(directory.resolve(name));
          syncNames(directory);
        }
      }
    } catch (IOException failure) {
      throw new StorageException(directory, -1, "cannot be deleted", failure);
    }
  }

  /// Makes durable what is buffered, then closes the files, which releases their locks.
  @Override
  public void close() {
    if (closed) {
      return;
    }
    try {
      if (broken == null) {
        makeDurable();
      }
    } finally {
      closed = true;
      closeFiles();
    }
  }

  private void closeFiles() {
    try {
      try {
        preparer.close();
      } finally {
        segments.close();
      }
    } catch (IOException failure) {
      if (broken == null) {
        throw new StorageException(directory, -1, "cannot be closed", failure);
      }
    }
  }

  private Segment tail() {
    return segments.last();
  }

  private void checkUsable() {
    if (closed || broken != null) {
      throw new StorageException(directory, -1, closed ? "is closed" : "has failed before", broken);
    }
  }

  /// @param neededBytes what the disk had to have room for
  private StorageException breakWith(String what, long neededBytes, IOException failure) {
    String reason = FullDisk.reason(files, directory, neededBytes, failure);
    StorageException thrown =
        new StorageException(tail().path(), position, what + ": " + reason, failure);
    broken = thrown;
    return thrown;
  }
}
