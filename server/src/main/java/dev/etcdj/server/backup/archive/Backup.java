package dev.etcdj.server.backup.archive;

import dev.etcdj.server.backup.store.ObjectStore;
import dev.etcdj.server.backup.store.ObjectStores;
import dev.etcdj.server.config.BackupConfig;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The objects under one backup URL. Thread-safe.
///
/// ```
/// log/<sequence>             a LogHeader, then entries
/// snapshots/<sequence>       a SnapshotManifest
/// parts/<sequence>-<number>  a part of that snapshot
/// revisions/<revision>       see BackupRevisions
/// restores/<number>          see RestoreRevision
/// takeovers/<name>           see TakeOver
/// ```
public final class Backup implements AutoCloseable {
  /// The format that this release writes.
  static final long FORMAT = 2;

  static final String LOG = "log";
  static final String SNAPSHOTS = "snapshots";
  static final String PARTS = "parts";

  /// More than the first section of a log object can take.
  private static final int HEADER_BYTES = 256;

  private static final int PARALLEL_PARTS = 4;

  /// One request's worth in S3. A week's log has 600,000 objects, whose names would not fit into a
  /// small member's heap.
  static final int PAGE_NAMES = 1_000;

  private final ObjectStore store;
  private final Envelope envelope;
  private final Executor transfers;
  private final LongAdder uploadedBytes = new LongAdder();

  /// Read by every thread that sends a request.
  private volatile boolean isAborted;

  /// A log object.
  record LogObject(LogHeader header, List<BackupEntry> entries, int storedBytes) {}

  /// A part of a snapshot.
  ///
  /// @param end the last bytes of its object
  record Part(ByteBuffer contents, ByteBuffer end, int storedBytes) {}

  /// The states that a snapshot and the log behind it can restore.
  public record Range(SnapshotManifest snapshot, BackupPoint end) {}

  /// @param keyFile null for no encryption
  /// @throws IOException if the key file cannot be used
  public Backup(ObjectStore store, @Nullable Path keyFile) throws IOException {
    // Not virtual threads: compression and file access would hold a carrier that calls need.
    this(store, keyFile, task -> Thread.ofPlatform().daemon().name("backup-transfer").start(task));
  }

  /// @param transfers runs the requests that may overlap
  public Backup(ObjectStore store, @Nullable Path keyFile, Executor transfers) throws IOException {
    this.transfers = transfers;
    this.store = store;
    this.envelope = Envelope.withKeysOf(keyFile);
  }

  /// Reads the key file, but does not contact the object store.
  ///
  /// @throws IOException if the key file cannot be used, or the AWS SDK is needed and absent
  public static Backup open(BackupConfig config) throws IOException {
    return new Backup(ObjectStores.open(config), config.keyFile());
  }

  /// Opens a backup for a restore or a check, whose requests wait while the bucket is unavailable.
  ///
  /// @param notices gets the lines that report such a wait
  public static Backup openRetrying(BackupConfig config, Consumer<String> notices)
      throws IOException {
    return new Backup(ObjectStores.openRetrying(config, notices), config.keyFile());
  }

  /// Returns the newest state that the backup holds, or nothing if it has no snapshot. It does not
  /// check the objects on the way there.
  public Optional<BackupPoint> newest() throws IOException {
    List<DamagedObjectException> damage = new ArrayList<>();
    SnapshotManifest snapshot = newestSnapshot(damage::add);
    if (snapshot == null) {
      if (!damage.isEmpty()) {
        throw damage.getFirst();
      }
      return Optional.empty();
    }
    List<Long> log = logToItsEnd(snapshot.sequence());
    if (!damage.isEmpty() && (log.isEmpty() || !header(log.getLast()).follows(snapshot))) {
      throw damage.getFirst();
    }
    return Optional.of(end(snapshot, log));
  }

  /// Reads the log behind the newest intact manifest, and returns the last state that it leads to.
  public Optional<BackupPoint> lastReachable() throws IOException {
    SnapshotManifest snapshot = newestSnapshot(_ -> {});
    if (snapshot == null) {
      return Optional.empty();
    }
    try (LogWalk walk = new LogWalk(this, snapshot)) {
      return Optional.of(walk.toEnd());
    }
  }

  /// Returns a range for each snapshot, oldest first, from the names and a few headers.
  public List<Range> ranges(Consumer<DamagedObjectException> damage) throws IOException {
    List<Long> log = sequences(LOG, 0);
    List<Range> ranges = new ArrayList<>();
    for (SnapshotManifest snapshot : snapshots(damage)) {
      List<Long> later = new ArrayList<>();
      for (long sequence : log) {
        if (sequence == snapshot.sequence() + later.size() + 1) {
          later.add(sequence);
        }
      }
      try {
        ranges.add(new Range(snapshot, end(snapshot, later)));
      } catch (DamagedObjectException e) {
        damage.accept(e);
        ranges.add(new Range(snapshot, snapshot.point()));
      }
    }
    return ranges;
  }

  /// Returns the newest timeline that reaches from `revision` or before to `revision` or beyond. It
  /// returns 0 if there is none or no choice, or if damage hides where a newer one ends.
  long timelineWith(long revision) throws IOException {
    List<SnapshotManifest> snapshots = readableSnapshots();
    if (snapshots.isEmpty()
        || snapshots.getFirst().point().timeline() == snapshots.getLast().point().timeline()) {
      return 0;
    }
    SnapshotManifest last = snapshots.getLast();
    for (SnapshotManifest snapshot : snapshots.reversed()) {
      last = last.point().timeline() == snapshot.point().timeline() ? last : snapshot;
      try {
        if (snapshot.point().revision() <= revision
            && (last.point().revision() >= revision
                || (snapshot.equals(last)
                    && end(last, logSequences(last.sequence())).revision() >= revision))) {
          return snapshot.point().timeline();
        }
      } catch (DamagedObjectException _) {
        return 0;
      }
    }
    return 0;
  }

  /// Finds the last of the objects `log` that follows `snapshot`. Usually that is the last of all.
  private BackupPoint end(SnapshotManifest snapshot, List<Long> log) throws IOException {
    BackupPoint end = snapshot.point();
    int low = 0;
    int high = log.size() - 1;
    for (int at = high; low <= high; at = (low + high) >>> 1) {
      LogHeader header = header(log.get(at));
      if (isForeign(header, snapshot)) {
        throw DamagedObjectException.foreign(name(LOG, header.sequence()));
      }
      if (header.follows(snapshot)) {
        end = header.end().index() >= end.index() ? header.end() : end;
        low = at + 1;
      } else {
        high = at - 1;
      }
    }
    return end;
  }

  /// Such an object must not pass for the start of a gap, before which a restore would end.
  private static boolean isForeign(LogHeader header, SnapshotManifest snapshot) {
    return snapshot.timelineId() != 0
        && header.timelineId() != snapshot.timelineId()
        && header.end().timeline() <= snapshot.point().timeline();
  }

  /// Returns the sequence numbers of the log objects above `after`, ascending.
  public List<Long> logSequences(long after) throws IOException {
    return sequences(LOG, after);
  }

  /// As [#logSequences], for a restore. The log ends only where the next object does not exist,
  /// whatever the listing says.
  List<Long> logToItsEnd(long after) throws IOException {
    List<Long> log = new ArrayList<>(logSequences(after));
    long next = (log.isEmpty() ? after : log.getLast()) + 1;
    while (store().get(name(LOG, next), 1) != null) {
      log.add(next++);
    }
    return log;
  }

  private List<Long> sequences(String folder, long after) throws IOException {
    return sequencesIn(store().list(folder, after == 0 ? "" : digits(after), Integer.MAX_VALUE));
  }

  static List<Long> sequencesIn(List<String> names) {
    return names.stream().filter(name -> name.matches("0[0-9]{15}")).map(Long::parseLong).toList();
  }

  /// Returns the first names in `folder` between `after` and `before`.
  List<String> page(String folder, String after, String before) throws IOException {
    return store().list(folder, after, PAGE_NAMES).stream()
        .filter(name -> name.compareTo(before) < 0)
        .toList();
  }

  /// Returns null if there is no such object.
  public @Nullable LogHeader findHeader(long sequence) throws IOException {
    String name = name(LOG, sequence);
    byte[] bytes = store().get(name, HEADER_BYTES);
    return bytes == null
        ? null
        : LogHeader.decode(sequence, envelope.open(name, 0, ByteBuffer.wrap(bytes)));
  }

  LogHeader header(long sequence) throws IOException {
    LogHeader header = findHeader(sequence);
    if (header == null) {
      throw DamagedObjectException.missing(name(LOG, sequence));
    }
    return header;
  }

  /// Returns the newest header that is intact, or null.
  public @Nullable LogHeader newestHeader() throws IOException {
    SnapshotManifest snapshot = newestSnapshot(_ -> {});
    LogHeader header =
        snapshot == null ? null : lastIntactHeader(sequences(LOG, snapshot.sequence() - 1));
    return header != null ? header : lastIntactHeader(sequences(LOG, 0));
  }

  /// Returns the header of the last of the objects `log` that has an intact one, or null.
  public @Nullable LogHeader lastIntactHeader(List<Long> log) throws IOException {
    for (long sequence : log.reversed()) {
      try {
        return header(sequence);
      } catch (DamagedObjectException _) {
        // The one before it may be intact.
      }
    }
    return null;
  }

  /// Returns the last intact header before the object `sequence`, or null.
  @Nullable LogHeader lastIntactHeaderBelow(long sequence) throws IOException {
    LogHeader before = lastIntactHeader(List.of(sequence - 1));
    return before != null
        ? before
        : lastIntactHeader(logSequences(0).stream().filter(one -> one < sequence).toList());
  }

  LogObject readLog(long sequence) throws IOException {
    String name = name(LOG, sequence);
    ByteBuffer in = read(name);
    byte[] first = envelope.open(name, 0, in);
    LogHeader header = LogHeader.decode(sequence, first);
    byte[] second = envelope.open(name, 1, in);
    long tag = LogHeader.entriesTag(first);
    if (in.hasRemaining() || (tag != 0 && tag != Envelope.tag(0, in.array()))) {
      throw DamagedObjectException.damaged(name, "its entries belong to another object");
    }
    List<BackupEntry> entries = BackupEntry.decode(name, second, header.firstIndex());
    if (header.firstIndex() + entries.size() != header.end().index() + 1) {
      throw DamagedObjectException.damaged(name, "its header names other entries than it holds");
    }
    return new LogObject(header, entries, in.limit());
  }

  /// Writes the log object `header.sequence()` unless it exists.
  ///
  /// @return false if it exists
  public boolean append(LogHeader header, List<BackupEntry> entries) throws IOException {
    String name = name(LOG, header.sequence());
    byte[] second = seal(name, 1, BackupEntry.encode(entries));
    byte[] first = seal(name, 0, header.encode(Envelope.tag(0, second)));
    byte[] object = Arrays.copyOf(first, first.length + second.length);
    System.arraycopy(second, 0, object, first.length, second.length);
    boolean created = store().create(name, object);
    uploadedBytes.add(object.length);
    return created;
  }

  /// Refuses a store that ignores `If-None-Match`, in which two writers would overwrite each other.
  ///
  /// @param token a random number
  public void requireConditionalWrites(long token) throws IOException {
    store().requireAtomicCreate(token);
  }

  /// Returns why the key file, as it is now, cannot restore from `snapshot` on; null if it can.
  public @Nullable String keyFileProblem(@Nullable SnapshotManifest snapshot) {
    try {
      envelope.requireKeysOnDisk(digits(snapshot == null ? 0 : snapshot.sequence()));
      return null;
    } catch (IOException e) {
      return e.getMessage();
    }
  }

  /// Makes requests fail where the store would otherwise look empty, as an unmounted share does.
  public void expectObjects() {
    store.expectObjects();
  }

  /// Returns the intact manifests, oldest first.
  List<SnapshotManifest> snapshots(Consumer<DamagedObjectException> damage) throws IOException {
    List<SnapshotManifest> found = new ArrayList<>();
    for (long sequence : snapshotSequences()) {
      try {
        found.add(manifest(sequence));
      } catch (DamagedObjectException e) {
        damage.accept(e);
      }
    }
    return found;
  }

  /// Returns the intact manifests for which there is a key, oldest first.
  List<SnapshotManifest> readableSnapshots() throws IOException {
    List<SnapshotManifest> found = new ArrayList<>();
    for (long sequence : snapshotSequences()) {
      try {
        found.add(manifest(sequence));
      } catch (DamagedObjectException | WrongKeyException _) {
        // No restore can begin with it.
      }
    }
    return found;
  }

  /// Returns the newest intact manifest, or null.
  ///
  /// @param damage is told of each newer one
  public @Nullable SnapshotManifest newestSnapshot(Consumer<DamagedObjectException> damage)
      throws IOException {
    for (long sequence : snapshotSequences().reversed()) {
      try {
        return manifest(sequence);
      } catch (DamagedObjectException e) {
        damage.accept(e);
      }
    }
    return null;
  }

  List<Long> snapshotSequences() throws IOException {
    return sequences(SNAPSHOTS, 0);
  }

  /// Reads a manifest, and checks that it is of the same timeline as the log around it.
  SnapshotManifest manifest(long sequence) throws IOException {
    SnapshotManifest snapshot = readManifest(sequence);
    LogHeader beside = lastIntactHeader(List.of(sequence));
    if (beside == null) {
      List<Long> later = sequencesIn(store().list(LOG, digits(sequence), PAGE_NAMES));
      beside =
          later.isEmpty() ? lastIntactHeaderBelow(sequence) : lastIntactHeader(later.subList(0, 1));
      if (beside == null || beside.end().timeline() > snapshot.point().timeline()) {
        return snapshot;
      }
    }
    if (beside.end().timeline() != snapshot.point().timeline()
        || (snapshot.timelineId() != 0 && snapshot.timelineId() != beside.timelineId())) {
      throw new DamagedObjectException(
          "objects %s and %s belong to different backups"
              .formatted(name(SNAPSHOTS, sequence), name(LOG, beside.sequence())));
    }
    return snapshot.inTimeline(beside.timelineId());
  }

  SnapshotManifest readManifest(long sequence) throws IOException {
    String name = name(SNAPSHOTS, sequence);
    return SnapshotManifest.decode(sequence, envelope.open(name, 0, read(name)));
  }

  /// Lists the parts of a snapshot.
  ///
  /// @throws DamagedObjectException if one is missing
  void requireParts(SnapshotManifest snapshot) throws IOException {
    String after = digits(snapshot.sequence());
    String before = digits(snapshot.sequence() + 1);
    for (long found = 0; found < snapshot.contents().parts(); ) {
      List<String> page = page(PARTS, after, before);
      if (page.isEmpty()) {
        throw DamagedObjectException.missing(partName(snapshot.sequence(), found));
      }
      for (String name : page) {
        found += partName(snapshot.sequence(), found).equals(PARTS + "/" + name) ? 1 : 0;
      }
      after = page.getLast();
    }
  }

  Part readPart(long sequence, long number) throws IOException {
    String name = partName(sequence, number);
    ByteBuffer in = read(name);
    byte[] contents = envelope.open(name, 0, in);
    if (in.hasRemaining()) {
      throw DamagedObjectException.damaged(name, "it is longer than its header says");
    }
    return new Part(
        ByteBuffer.wrap(contents), ByteBuffer.wrap(Envelope.end(in.array())), in.limit());
  }

  /// Returns the stream that uploads the parts of the snapshot `sequence`.
  public PartUpload uploadParts(long sequence, int partBytes) {
    return new PartUpload(this, sequence, partBytes);
  }

  byte[] sealPart(long sequence, long number, byte[] plain, int length) {
    return envelope.seal(partName(sequence, number), 0, plain, length);
  }

  /// Writes an object, and never replaces one: a share may have been mounted over the directory
  /// since the upload began.
  ///
  /// @return false if an equal object was there, which may be another member's
  boolean createOnce(String name, byte[] object) throws IOException {
    // A request that is repeated after a lost response finds its own object.
    boolean isNew = store().create(name, object);
    if (!isNew && !Arrays.equals(object, store().get(name, Integer.MAX_VALUE))) {
      throw new IOException("cannot create object " + name + ", because another one has its name");
    }
    uploadedBytes.add(object.length);
    return isNew;
  }

  /// Makes a snapshot whose parts are all uploaded count.
  public void publish(SnapshotManifest manifest) throws IOException {
    String name = name(SNAPSHOTS, manifest.sequence());
    createOnce(name, seal(name, 0, manifest.encode()));
  }

  /// Writes the snapshot's bbolt file to `out`.
  ///
  /// @param progress is told the bytes written so far
  void download(SnapshotManifest snapshot, OutputStream out, LongConsumer progress)
      throws IOException {
    CRC32C checksum = new CRC32C();
    long bytes = 0;
    long tag = 0;
    try (Transfers<Part> parts = transfers(PARALLEL_PARTS)) {
      for (long next = 0; next < snapshot.contents().parts() || !parts.isEmpty(); ) {
        if (next < snapshot.contents().parts() && !parts.isFull()) {
          long number = next++;
          parts.start(() -> readPart(snapshot.sequence(), number));
        } else {
          Part taken = parts.take();
          tag = Envelope.tag(tag, taken.end().array());
          byte[] part = taken.contents().array();
          checksum.update(part);
          out.write(part);
          bytes += part.length;
          progress.accept(bytes);
        }
      }
    }
    if (bytes != snapshot.contents().bytes()
        || checksum.getValue() != snapshot.contents().checksum()
        || (snapshot.contents().partsTag() != 0 && snapshot.contents().partsTag() != tag)) {
      throw DamagedObjectException.damaged(
          name(SNAPSHOTS, snapshot.sequence()), "its parts belong to another snapshot");
    }
  }

  /// The size of all objects that this instance has sent.
  public long uploadedBytes() {
    return uploadedBytes.sum();
  }

  <T> Transfers<T> transfers(int limit) {
    return new Transfers<>(transfers, limit);
  }

  /// Returns `count` fields of 8 bytes. Those that an older format lacks are 0.
  static ByteBuffer fields(byte[] bytes, int count) {
    return ByteBuffer.wrap(Arrays.copyOf(bytes, count * Long.BYTES));
  }

  ObjectStore store() throws IOException {
    if (isAborted) {
      throw new InterruptedIOException("the backup was closed");
    }
    return store;
  }

  private byte[] seal(String name, int section, byte[] plain) {
    return envelope.seal(name, section, plain, plain.length);
  }

  private ByteBuffer read(String name) throws IOException {
    byte[] bytes = store().get(name, Integer.MAX_VALUE);
    if (bytes == null) {
      throw DamagedObjectException.missing(name);
    }
    return ByteBuffer.wrap(bytes);
  }

  static String name(String folder, long sequence) {
    return folder + "/" + digits(sequence);
  }

  static String partName(long sequence, long number) {
    return name(PARTS, sequence) + "-" + digits(number).substring(8);
  }

  /// Has a fixed width, so that names sort as their numbers do.
  static String digits(long number) {
    String text = Long.toString(number);
    return "0".repeat(16 - text.length()) + text;
  }

  /// Makes all later requests to the store fail. Unlike [#close], it never blocks.
  public void abort() {
    isAborted = true;
  }

  /// Whether [#abort] or [#close] was called.
  public boolean isAborted() {
    return isAborted;
  }

  @Override
  public void close() {
    abort();
    store.close();
  }
}
