package dev.etcdj.wal.recovery;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.wal.io.StoredFile;
import dev.etcdj.wal.record.RecordDecoder;
import dev.etcdj.wal.record.RecordDecoder.Envelope;
import dev.etcdj.wal.record.RunningCrc;
import dev.etcdj.wal.record.WalRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;

/// Reads the frames of one segment in order, holding one window of it in memory.
final class SegmentReader {
  private static final int FRAME_HEAD_BYTES = 8;
  private static final int SECTOR_BYTES = 512;
  private static final int WINDOW_BYTES = 1 << 16;

  /// No term has more, and the id of a member, which is a hash, hardly ever as few.
  private static final int TERM_BITS = 40;

  /// What comes next in the segment.
  sealed interface Step {
    /// A record whose checksum holds.
    record Good(WalRecord record) implements Step {}

    /// Nothing more: a zero length, or the end of the file.
    record End() implements Step {}

    /// A frame that a crash can have left: part of it never reached the disk.
    ///
    /// @param endsFile whether the file ends within it
    record Torn(String expected, String found, boolean endsFile) implements Step {}

    /// A frame that no crash leaves.
    record Damaged(String expected, String found) implements Step {}
  }

  private final Path path;
  private final StoredFile file;
  private final long size;
  private final RunningCrc crc;

  private ByteBuffer window =
      ByteBuffer.allocate(WINDOW_BYTES).order(ByteOrder.LITTLE_ENDIAN).limit(0);
  private long windowStart;
  private long position;
  private long frameStart;
  private boolean brokenWithZeroSector;

  /// @param crc the checksum up to `offset`; each record continues it
  /// @param offset where a frame begins
  SegmentReader(Path path, StoredFile file, RunningCrc crc, long offset) {
    this.position = offset;
    this.windowStart = offset;
    this.path = path;
    this.file = file;
    this.crc = crc;
    try {
      this.size = file.size();
    } catch (IOException failure) {
      throw new StorageException(path, -1, "cannot be measured", failure);
    }
  }

  /// Says what was found, for an error message.
  static String describe(Step step) {
    return switch (step) {
      case Step.Good(WalRecord record) -> record.toString();
      case Step.End() -> "the end of the segment";
      case Step.Torn(String expected, String found, boolean _) -> found;
      case Step.Damaged(String expected, String found) -> found;
    };
  }

  /// Offset behind the last good record.
  long position() {
    return position;
  }

  /// Offset at which the last good record's frame begins.
  long frameStart() {
    return frameStart;
  }

  /// Whether etcd would end the log at the frame that [#next] has just rejected: its length is zero
  /// or reaches beyond the file, or its record is broken and is zero in one of its sectors.
  boolean endsLogForEtcd() {
    long left = size - position - FRAME_HEAD_BYTES;
    if (left < 0) {
      return true;
    }
    long word = window.getLong(at(position));
    long padded = (word & 0x00ff_ffff_ffff_ffffL) + (word < 0 ? word >>> 56 & 7 : 0);
    return word == 0 || padded > left || brokenWithZeroSector;
  }

  /// Reads the next frame. The reader moves on only after a `Good` one.
  Step next() {
    long left = size - position;
    if (left < FRAME_HEAD_BYTES) {
      return left == 0
          ? new Step.End()
          : new Step.Torn("a frame of 8 bytes or more", left + " bytes", true);
    }
    fill(FRAME_HEAD_BYTES);
    long word = window.getLong(at(position));
    if (word == 0) {
      return end();
    }
    long length = word & 0x00ff_ffff_ffff_ffffL;
    int flags = (int) (word >>> 56);
    int pad = flags & 7;
    if (flags != (pad == 0 ? 0 : 0x80 | pad)) {
      return new Step.Damaged("padding flags 00 or 81 to 87", String.format("%02x", flags));
    }
    left -= FRAME_HEAD_BYTES;
    if (length > left - pad || length > Integer.MAX_VALUE - WINDOW_BYTES) {
      return beyondEnd(length, left);
    }
    fill(FRAME_HEAD_BYTES + (int) length + pad);
    return record((int) length, pad);
  }

  /// Sectors reach the disk whole, so what was never written is zero up to the next sector. A zero
  /// length with other bytes behind it is therefore damage.
  private Step end() {
    int rest = (int) Math.min(SECTOR_BYTES - position % SECTOR_BYTES, size - position);
    fill(rest);
    return isZero(window.array(), at(position), at(position) + rest)
        ? new Step.End()
        : new Step.Damaged("a frame", "length 0, and bytes behind it in the same sector");
  }

  private Step record(int length, int pad) {
    int start = at(position) + FRAME_HEAD_BYTES;
    byte[] bytes = window.array();
    Envelope envelope = RecordDecoder.envelope(bytes, start, length);
    if (envelope == null) {
      return broken("a record of " + length + " bytes", "no record", start, length, pad);
    }
    boolean chained = envelope.type() == WalRecord.CHECKSUM;
    if (!chained) {
      int before = crc.value();
      crc.update(bytes, envelope.dataOffset(), envelope.dataLength());
      if (crc.value() != envelope.crc()) {
        String found = checksum(crc.value());
        crc.startFrom(before);
        return broken(checksum(envelope.crc()), found, start, length, pad);
      }
    }
    WalRecord record = RecordDecoder.payload(bytes, envelope);
    if (record == null || hasDamagedType(record)) {
      String found =
          "type " + envelope.type() + " with " + envelope.dataLength() + " bytes of data";
      return new Step.Damaged("a known record", found);
    }
    if (pad != (-length & 7)) {
      return new Step.Damaged((-length & 7) + " bytes of padding", pad + " bytes");
    }
    frameStart = position;
    position += FRAME_HEAD_BYTES + length + pad;
    return new Step.Good(record);
  }

  /// The checksum does not cover a record's type, and one bit tells an entry (type, term, index)
  /// from a hard state (term, vote, commit). Read as the other, each says what raft never writes.
  private static boolean hasDamagedType(WalRecord record) {
    if (record instanceof WalRecord.LogEntry(Entry entry)) {
      boolean termIsVote = entry.term() == 0 || entry.term() >>> TERM_BITS != 0;
      return termIsVote && entry.type() != EntryType.NORMAL && entry.data().isEmpty();
    }
    return record instanceof WalRecord.State(HardState state)
        && state.term() == 0
        && state.vote() != 0;
  }

  /// A crash while the file grows leaves a length that reaches beyond the end of the file. Damage
  /// to the length can look the same; but the record itself repeats its length, which tells them
  /// apart.
  private Step beyondEnd(long length, long left) {
    int available = (int) Math.min(left, 64);
    fill(FRAME_HEAD_BYTES + available);
    long declared =
        RecordDecoder.declaredLength(window.array(), at(position) + FRAME_HEAD_BYTES, available);
    String expected = "a record of " + length + " bytes";
    return declared >= 0 && declared != length
        ? new Step.Damaged(expected, "one that declares " + declared)
        : new Step.Torn(expected, left + " bytes up to the end of the file", true);
  }

  private Step broken(String expected, String found, int start, int length, int pad) {
    brokenWithZeroSector = endOfZeroSector(start, length) >= 0;
    if (holdsShorterRecord(start, length)) {
      return new Step.Damaged("a record of " + length + " bytes", "a whole one that is shorter");
    }
    boolean unwritten = hasUnwrittenSector(start, length) || endIsUnwritten(start, length, pad);
    return unwritten ? new Step.Torn(expected, found, false) : new Step.Damaged(expected, found);
  }

  /// A length that damage has made larger may reach into the zeros behind the log, which then look
  /// like a write that did not finish. But the record is all there, and its checksum holds.
  private boolean holdsShorterRecord(int start, int length) {
    byte[] bytes = window.array();
    long declared = RecordDecoder.declaredLength(bytes, start, length);
    Envelope shorter =
        declared > 0 && declared < length
            ? RecordDecoder.envelope(bytes, start, (int) declared)
            : null;
    if (shorter == null) {
      return false;
    }
    int before = crc.value();
    crc.update(bytes, shorter.dataOffset(), shorter.dataLength());
    boolean holds = crc.value() == shorter.crc();
    crc.startFrom(before);
    return holds;
  }

  /// Sectors reach the disk whole, and before the write they held zeros. So a sector of zeros was
  /// not written, unless it holds nothing but padding. A record may itself end with zeros: what
  /// follows it in its last sector counts, too.
  private boolean hasUnwrittenSector(int start, int length) {
    int end = endOfZeroSector(start, length);
    long record = position + FRAME_HEAD_BYTES;
    return end >= 0 && isZeroInFile(record + length, Math.min(record + end, size));
  }

  /// Where the first sector ends in which the record has only zeros, counted from `start`; or -1.
  private int endOfZeroSector(int start, int length) {
    int untilBoundary = SECTOR_BYTES - (int) ((position + FRAME_HEAD_BYTES) % SECTOR_BYTES);
    for (int from = 0, to = untilBoundary; from < length; from = to, to += SECTOR_BYTES) {
      if (isZero(window.array(), start + from, start + Math.min(to, length))) {
        return to;
      }
    }
    return -1;
  }

  /// A write may have stopped at any byte. Then at least the last byte of this record is missing,
  /// and only zeros lie behind it.
  private boolean endIsUnwritten(int start, int length, int pad) {
    if (length == 0 || !isZero(window.array(), start + length - 1, start + length + pad)) {
      return false;
    }
    return isZeroInFile(position + FRAME_HEAD_BYTES + length + pad, size);
  }

  private boolean isZeroInFile(long from, long to) {
    byte[] chunk = new byte[WINDOW_BYTES];
    for (long at = from; at < to; ) {
      int read = read(ByteBuffer.wrap(chunk, 0, (int) Math.min(chunk.length, to - at)), at);
      if (!isZero(chunk, 0, read)) {
        return false;
      }
      at += read;
    }
    return true;
  }

  private static boolean isZero(byte[] bytes, int from, int to) {
    for (int at = from; at < to; at++) {
      if (bytes[at] != 0) {
        return false;
      }
    }
    return true;
  }

  private static String checksum(int value) {
    return "checksum " + String.format("%08x", value);
  }

  private int at(long offset) {
    return (int) (offset - windowStart);
  }

  /// Reads `bytes` bytes from `position` on into the window. The file is known to have them.
  private void fill(int bytes) {
    if (position + bytes <= windowStart + window.limit()) {
      return;
    }
    window.position(at(position));
    if (window.capacity() < bytes) {
      window = ByteBuffer.allocate(bytes + WINDOW_BYTES).order(ByteOrder.LITTLE_ENDIAN).put(window);
    } else {
      window.compact();
    }
    windowStart = position;
    while (window.position() < bytes) {
      // The JDK reads through a direct buffer of the same size, which the thread then keeps.
      window.limit(Math.min(window.capacity(), window.position() + WINDOW_BYTES));
      read(window, windowStart + window.position());
    }
    window.flip();
  }

  private int read(ByteBuffer into, long from) {
    try {
      int read = file.read(into, from);
      if (read <= 0) {
        throw new StorageException(path, from, size + " bytes in the file", "its end");
      }
      return read;
    } catch (IOException failure) {
      throw new StorageException(path, from, "cannot be read", failure);
    }
  }
}
