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
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The objects under one backup URL. Thread-safe.
///
/// ```
/// log/<sequence>             a LogHeader, then entries
/// snapshots/<sequence>       a SnapshotManifest
/// parts/<sequence>-<number>  a part of that snapshot
/// ```
public final class Backup implements AutoCloseable {
  private static final Logger LOGGER = LoggerFactory.getLogger(Backup.class);

  static final String LOG = "log";
  static final String SNAPSHOTS = "snapshots";
  static final String PARTS = "parts";

  /// More than the first section of a log object can take.
  private static final int HEADER_BYTES = 256;

  private static final int PARALLEL_PARTS = 4;

  private final ObjectStore store;
  private final Envelope envelope;
  private final LongAdder uploadedBytes = new LongAdder();

  /// Read by every thread that sends a request.
  private volatile boolean isAborted;

  /// A log object.
  record LogObject(LogHeader header, List<BackupEntry> entries) {}

  /// The states that a snapshot and the log behind it can restore.
  public record Range(SnapshotManifest snapshot, BackupPoint end) {}

  /// @param keyFile null for no encryption
  /// @throws IOException if the key file cannot be used
  public Backup(ObjectStore store, @Nullable Path keyFile) throws IOException {
    this.store = store;
    this.envelope = Envelope.withKeysOf(keyFile);
  }

  /// Reads the key file, but does not contact the object store.
  ///
  /// @throws IOException if the key file cannot be used, or the AWS SDK is needed and absent
  public static Backup open(BackupConfig config) throws IOException {
    return new Backup(ObjectStores.open(config), config.keyFile());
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
    List<Long> log = sequences(LOG, snapshot.sequence());
    if (!damage.isEmpty() && (log.isEmpty() || !header(log.getLast()).follows(snapshot))) {
      throw damage.getFirst();
    }
    BackupPoint end = end(snapshot, log);
    unreachableEnd()
        .ifPresent(
            lost ->
                LOGGER
                    .atWarn()
                    .addKeyValue("end-of-log", lost.toString())
                    .addKeyValue("restorable", end.toString())
                    .log("no snapshot leads to the end of the backup's log"));
    return Optional.of(end);
  }

  /// Returns the end of the log if the newest snapshot does not lead there: a gap or a new timeline
  /// lies between them, and the snapshot behind it is missing.
  Optional<BackupPoint> unreachableEnd() throws IOException {
    LogHeader head = newestHeader();
    SnapshotManifest snapshot = newestSnapshot(_ -> {});
    return head == null
            || snapshot == null
            || head.sequence() <= snapshot.sequence()
            || head.follows(snapshot)
        ? Optional.empty()
        : Optional.of(head.end());
  }

  /// Reads the log behind the newest intact manifest, and returns the last state that it leads to.
  public Optional<BackupPoint> lastReachable() throws IOException {
    SnapshotManifest snapshot = newestSnapshot(_ -> {});
    if (snapshot == null) {
      return Optional.empty();
    }
    try (LogWalk walk = new LogWalk(this, snapshot)) {
      while (walk.next() != null) {
        // Only the end matters.
      }
      return Optional.of(walk.end());
    }
  }

  /// Returns a range for each snapshot, oldest first, from the headers alone.
  public List<Range> ranges(Consumer<DamagedObjectException> damage) throws IOException {
    List<Long> log = sequences(LOG, 0);
    List<Range> ranges = new ArrayList<>();
    for (SnapshotManifest snapshot : snapshots(damage)) {
      List<Long> later = log.stream().filter(one -> one > snapshot.sequence()).toList();
      try {
        ranges.add(new Range(snapshot, end(snapshot, later)));
      } catch (DamagedObjectException e) {
        damage.accept(e);
        ranges.add(new Range(snapshot, snapshot.point()));
      }
    }
    return ranges;
  }

  /// Finds the last of the objects `log` that follows `snapshot`. Usually that is the last of all.
  private BackupPoint end(SnapshotManifest snapshot, List<Long> log) throws IOException {
    BackupPoint end = snapshot.point();
    int low = 0;
    int high = log.size() - 1;
    for (int at = high; low <= high; at = (low + high) >>> 1) {
      LogHeader header = header(log.get(at));
      if (header.follows(snapshot)) {
        end = header.end().index() >= end.index() ? header.end() : end;
        low = at + 1;
      } else {
        high = at - 1;
      }
    }
    return end;
  }

  /// Returns the sequence numbers of the log objects above `after`, ascending.
  public List<Long> logSequences(long after) throws IOException {
    return sequences(LOG, after);
  }

  private List<Long> sequences(String folder, long after) throws IOException {
    return store().list(folder, after == 0 ? "" : digits(after), Integer.MAX_VALUE).stream()
        .filter(name -> name.matches("0[0-9]{15}"))
        .map(Long::parseLong)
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

  private LogHeader header(long sequence) throws IOException {
    LogHeader header = findHeader(sequence);
    if (header == null) {
      throw DamagedObjectException.missing(name(LOG, sequence));
    }
    return header;
  }

  /// Returns the newest header that is intact, or null.
  @Nullable LogHeader newestHeader() throws IOException {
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

  LogObject readLog(long sequence) throws IOException {
    String name = name(LOG, sequence);
    ByteBuffer in = read(name);
    LogHeader header = LogHeader.decode(sequence, envelope.open(name, 0, in));
    List<BackupEntry> entries = BackupEntry.decode(envelope.open(name, 1, in), header.firstIndex());
    if (header.firstIndex() + entries.size() != header.end().index() + 1) {
      throw DamagedObjectException.damaged(name, "its header names other entries than it holds");
    }
    return new LogObject(header, entries);
  }

  /// Writes the log object `header.sequence()` unless it exists.
  ///
  /// @return false if it exists
  public boolean append(LogHeader header, List<BackupEntry> entries) throws IOException {
    String name = name(LOG, header.sequence());
    byte[] first = seal(name, 0, header.encode());
    byte[] second = seal(name, 1, BackupEntry.encode(entries));
    byte[] object = Arrays.copyOf(first, first.length + second.length);
    System.arraycopy(second, 0, object, first.length, second.length);
    boolean created = store().create(name, object);
    uploadedBytes.add(object.length);
    return created;
  }

  /// Refuses a store that ignores `If-None-Match`, in which two writers would overwrite each other.
  public void requireConditionalWrites() throws IOException {
    byte[] text = {'\n'};
    boolean isFirst = store().create("write-check", text);
    if (isFirst && store().create("write-check", text)) {
      throw new IOException(
          "the object store overwrites objects in spite of If-None-Match, which a backup needs");
    }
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

  SnapshotManifest manifest(long sequence) throws IOException {
    String name = name(SNAPSHOTS, sequence);
    return SnapshotManifest.decode(sequence, envelope.open(name, 0, read(name)));
  }

  /// Returns the stream that uploads the parts of the snapshot `sequence`.
  public PartUpload uploadParts(long sequence, int partBytes) {
    return new PartUpload(this, sequence, partBytes);
  }

  byte[] sealPart(long sequence, long number, byte[] plain, int length) {
    return envelope.seal(partName(sequence, number), 0, plain, length);
  }

  void put(String name, byte[] object) throws IOException {
    store().put(name, object);
    uploadedBytes.add(object.length);
  }

  /// Makes a snapshot whose parts are all uploaded count.
  public void publish(SnapshotManifest manifest) throws IOException {
    String name = name(SNAPSHOTS, manifest.sequence());
    put(name, seal(name, 0, manifest.encode()));
  }

  /// Writes the snapshot's bbolt file to `out`.
  ///
  /// @param progress is told the bytes written so far
  void download(SnapshotManifest snapshot, OutputStream out, LongConsumer progress)
      throws IOException {
    CRC32C checksum = new CRC32C();
    long bytes = 0;
    try (Transfers<byte[]> parts = new Transfers<>(PARALLEL_PARTS)) {
      for (long next = 0; next < snapshot.contents().parts() || !parts.isEmpty(); ) {
        if (next < snapshot.contents().parts() && !parts.isFull()) {
          String name = partName(snapshot.sequence(), next++);
          parts.start(() -> envelope.open(name, 0, read(name)));
        } else {
          byte[] part = parts.take();
          checksum.update(part);
          out.write(part);
          bytes += part.length;
          progress.accept(bytes);
        }
      }
    }
    if (bytes != snapshot.contents().bytes()
        || checksum.getValue() != snapshot.contents().checksum()) {
      throw DamagedObjectException.damaged(
          name(SNAPSHOTS, snapshot.sequence()), "its parts belong to another snapshot");
    }
  }

  /// The size of all objects that this instance has sent.
  public long uploadedBytes() {
    return uploadedBytes.sum();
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

  @Override
  public void close() {
    abort();
    store.close();
  }
}
