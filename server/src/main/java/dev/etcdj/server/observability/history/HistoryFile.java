package dev.etcdj.server.observability.history;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.etcdjpb.HistoryPeriod;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.StoredFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/// The file of a member's history: a ring of [#SLOTS] slots, each of which holds one period.
///
/// ```
/// slot = CRC-32C of the rest, to the end of the period: 4
///        format: 4   cluster ID: 8   member ID: 8
///        sequence: 8                  the slot's number is sequence % SLOTS
///        wall clock: 8                milliseconds since 1970 at the period's end
///        length: 4   period           an etcdjpb.HistoryPeriod                      big-endian
/// ```
///
/// The file is never synced, so it does not compete with the WAL. A slot that is torn, of another
/// member or of another format is skipped.
@OwnedBy("history-file")
public final class HistoryFile {
  static final int FORMAT = 1;
  static final int SLOTS = 96;
  static final int SLOT_BYTES = 16 << 10;
  private static final int HEADER_BYTES = 44;
  static final int MAX_PERIOD_BYTES = SLOT_BYTES - HEADER_BYTES;

  /// The last free space of a disk is left to the WAL and the store.
  private static final long MIN_FREE_BYTES = 16 << 20;

  /// @param period a serialized [HistoryPeriod]
  record Slot(long sequence, long wallMillis, ByteString period) {
    HistoryPeriod parse() {
      try {
        return HistoryPeriod.parseFrom(period);
      } catch (InvalidProtocolBufferException e) {
        return HistoryPeriod.getDefaultInstance();
      }
    }
  }

  private final FileStore files;
  private final Path path;
  private final long clusterId;
  private final long memberId;

  /// False until a slot was read or written. The first write then empties the file, because slots
  /// that could not be read now must not come back between the new ones.
  private boolean keepsContents;

  /// @param path its directory is never created, so that a wiped data directory stays empty
  public HistoryFile(FileStore files, Path path, long clusterId, long memberId) {
    this.files = files;
    this.path = path;
    this.clusterId = clusterId;
    this.memberId = memberId;
  }

  /// Returns the valid slots, the oldest first.
  List<Slot> read() throws IOException {
    List<Slot> slots = new ArrayList<>();
    if (files.exists(path)) {
      try (StoredFile file = files.open(path, FileStore.Access.READ)) {
        ByteBuffer bytes = ByteBuffer.allocate(SLOT_BYTES);
        for (long i = 0; i < SLOTS && file.read(bytes.clear(), i * SLOT_BYTES) > 0; i++) {
          decode(bytes.flip()).ifPresent(slots::add);
        }
      }
    }
    slots.sort(Comparator.comparingLong(Slot::sequence));
    keepsContents = !slots.isEmpty();
    return slots;
  }

  private Optional<Slot> decode(ByteBuffer bytes) {
    if (bytes.remaining() < HEADER_BYTES) {
      return Optional.empty();
    }
    int checksum = bytes.getInt();
    if (bytes.getInt() != FORMAT || bytes.getLong() != clusterId || bytes.getLong() != memberId) {
      return Optional.empty();
    }
    long sequence = bytes.getLong();
    long wallMillis = bytes.getLong();
    int length = bytes.getInt();
    return length < 0 || length > bytes.remaining() || checksum != checksum(bytes, length)
        ? Optional.empty()
        : Optional.of(new Slot(sequence, wallMillis, ByteString.copyFrom(bytes, length)));
  }

  void write(Slot slot) throws IOException {
    if (files.usableBytes(path) < MIN_FREE_BYTES) {
      throw new IOException("the disk has less than 16 MiB free");
    }
    int length = slot.period.size();
    ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + length);
    bytes.putInt(0).putInt(FORMAT).putLong(clusterId).putLong(memberId);
    bytes.putLong(slot.sequence).putLong(slot.wallMillis).putInt(length);
    slot.period.copyTo(bytes);
    bytes.putInt(0, checksum(bytes, length));
    try (StoredFile file =
        files.open(path, files.exists(path) ? FileStore.Access.WRITE : FileStore.Access.CREATE)) {
      if (!keepsContents) {
        file.truncate(0);
        keepsContents = true;
      }
      var _ = file.write(bytes.flip(), (long) Math.floorMod(slot.sequence, SLOTS) * SLOT_BYTES);
    }
  }

  private static int checksum(ByteBuffer slot, int periodBytes) {
    CRC32C crc = new CRC32C();
    crc.update(slot.slice(Integer.BYTES, HEADER_BYTES - Integer.BYTES + periodBytes));
    return (int) crc.getValue();
  }

  Path path() {
    return path;
  }
}
