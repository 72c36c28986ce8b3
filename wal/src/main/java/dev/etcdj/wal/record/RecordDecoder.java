package dev.etcdj.wal.record;

import static com.google.protobuf.WireFormat.getTagFieldNumber;
import static com.google.protobuf.WireFormat.getTagWireType;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads walpb.Record in two steps, [#envelope] and [#payload], so that the checksum can be
/// verified before the data is interpreted. An absent field has the value zero.
///
/// The decoder is stricter than generated code: a known field with another wire type, a group, and
/// a tag or length beyond 32 bits are damage.
public final class RecordDecoder {
  private static final EntryType[] ENTRY_TYPES = EntryType.values();

  /// A record's outer fields; the data lies in the array that was given.
  public record Envelope(int type, int crc, int dataOffset, int dataLength) {}

  /// More than any record holds: a greater length is damage.
  private static final long MOST_DATA_BYTES = 1L << 35;

  // The fields of walpb.Record.
  private static final int TYPE_TAG = 1 << 3 | WireFormat.WIRETYPE_VARINT;
  private static final int CRC_TAG = 2 << 3 | WireFormat.WIRETYPE_VARINT;
  private static final int DATA_TAG = 3 << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  private RecordDecoder() {}

  /// @return null when the bytes are no walpb.Record
  public static @Nullable Envelope envelope(byte[] array, int offset, int length) {
    CodedInputStream in = CodedInputStream.newInstance(array, offset, length);
    long type = 0;
    int crc = 0;
    int dataOffset = offset;
    int dataLength = 0;
    try {
      while (!in.isAtEnd()) {
        int tag = tag(in);
        switch (getTagFieldNumber(tag)) {
          case 1 -> type = number(in, tag);
          case 2 -> crc = (int) number(in, tag);
          case 3 -> {
            dataLength = length(in, tag);
            dataOffset = offset + in.getTotalBytesRead();
            in.skipRawBytes(dataLength);
          }
          default -> skip(in, tag);
        }
      }
    } catch (IOException malformed) {
      return null;
    }
    boolean plausible = type > 0 && type <= Integer.MAX_VALUE;
    return plausible ? new Envelope((int) type, crc, dataOffset, dataLength) : null;
  }

  /// The length of a record as its own first fields declare it. Not all bytes of the record need to
  /// be there.
  ///
  /// @return -1 when there are too few bytes, or when they do not look like the head of a record
  ///     and a first byte of data
  public static long declaredLength(byte[] array, int offset, int available) {
    CodedInputStream in = CodedInputStream.newInstance(array, offset, available);
    try {
      if (tag(in) != TYPE_TAG || in.readRawVarint64() <= 0 || tag(in) != CRC_TAG) {
        return -1;
      }
      in.readRawVarint64();
      if (tag(in) != DATA_TAG) {
        return -1;
      }
      long dataLength = in.readRawVarint64();
      int headBytes = in.getTotalBytesRead();
      return in.readRawByte() != 0 && dataLength >= 0 && dataLength < MOST_DATA_BYTES
          ? headBytes + dataLength
          : -1;
    } catch (IOException malformed) {
      return -1;
    }
  }

  /// @return null when the data is not what the type says, or the type is unknown
  public static @Nullable WalRecord payload(byte[] array, Envelope envelope) {
    CodedInputStream in =
        CodedInputStream.newInstance(array, envelope.dataOffset(), envelope.dataLength());
    try {
      return switch (envelope.type()) {
        case WalRecord.METADATA -> metadata(in);
        case WalRecord.ENTRY -> entry(in);
        case WalRecord.STATE -> state(in);
        case WalRecord.CHECKSUM -> new WalRecord.Checksum(envelope.crc());
        case WalRecord.SNAPSHOT -> snapshot(in);
        default -> null;
      };
    } catch (IOException malformed) {
      return null;
    }
  }

  private static WalRecord metadata(CodedInputStream in) throws IOException {
    long nodeId = 0;
    long clusterId = 0;
    while (!in.isAtEnd()) {
      int tag = tag(in);
      switch (getTagFieldNumber(tag)) {
        case 1 -> nodeId = number(in, tag);
        case 2 -> clusterId = number(in, tag);
        default -> skip(in, tag);
      }
    }
    return new WalRecord.Metadata(new WalMetadata(nodeId, clusterId));
  }

  private static @Nullable WalRecord entry(CodedInputStream in) throws IOException {
    long type = 0;
    long term = 0;
    long index = 0;
    Bytes data = Bytes.EMPTY;
    while (!in.isAtEnd()) {
      int tag = tag(in);
      switch (getTagFieldNumber(tag)) {
        case 1 -> type = number(in, tag);
        case 2 -> term = number(in, tag);
        case 3 -> index = number(in, tag);
        case 4 -> data = Bytes.wrap(in.readRawBytes(length(in, tag)));
        default -> skip(in, tag);
      }
    }
    for (EntryType known : ENTRY_TYPES) {
      if (known.number() == type) {
        return new WalRecord.LogEntry(new Entry(term, index, known, data));
      }
    }
    return null;
  }

  private static @Nullable WalRecord state(CodedInputStream in) throws IOException {
    long term = 0;
    long vote = 0;
    long commit = 0;
    while (!in.isAtEnd()) {
      int tag = tag(in);
      switch (getTagFieldNumber(tag)) {
        case 1 -> term = number(in, tag);
        case 2 -> vote = number(in, tag);
        case 3 -> commit = number(in, tag);
        case 4 -> {
          return null; // the data of an entry, whose record's type is damaged
        }
        default -> skip(in, tag);
      }
    }
    return new WalRecord.State(new HardState(term, vote, commit));
  }

  private static WalRecord snapshot(CodedInputStream in) throws IOException {
    long index = 0;
    long term = 0;
    ConfState members = ConfState.EMPTY;
    while (!in.isAtEnd()) {
      int tag = tag(in);
      switch (getTagFieldNumber(tag)) {
        case 1 -> index = number(in, tag);
        case 2 -> term = number(in, tag);
        case 3 -> {
          int outerLimit = in.pushLimit(length(in, tag));
          members = confState(in);
          in.popLimit(outerLimit);
        }
        default -> skip(in, tag);
      }
    }
    return new WalRecord.Snapshot(new WalSnapshot(index, term, members));
  }

  private static ConfState confState(CodedInputStream in) throws IOException {
    List<List<Long>> ids =
        List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    boolean autoLeave = false;
    while (!in.isAtEnd()) {
      int tag = tag(in);
      int field = getTagFieldNumber(tag);
      switch (field) {
        case 1, 2, 3, 4 -> numbers(in, tag, ids.get(field - 1));
        case 5 -> autoLeave = number(in, tag) != 0;
        default -> skip(in, tag);
      }
    }
    return new ConfState(ids.get(0), ids.get(1), ids.get(2), ids.get(3), autoLeave);
  }

  /// Adds the values of a repeated field: one, or several when they are packed.
  private static void numbers(CodedInputStream in, int tag, List<Long> to) throws IOException {
    if (getTagWireType(tag) == WireFormat.WIRETYPE_VARINT) {
      to.add(number(in, tag));
      return;
    }
    int outerLimit = in.pushLimit(length(in, tag));
    while (!in.isAtEnd()) {
      to.add(in.readUInt64());
    }
    in.popLimit(outerLimit);
  }

  /// `readTag` would drop the bits above 32.
  private static int tag(CodedInputStream in) throws IOException {
    long tag = in.readRawVarint64();
    require(tag >>> 32 == 0 && getTagFieldNumber((int) tag) != 0, "invalid tag");
    return (int) tag;
  }

  private static long number(CodedInputStream in, int tag) throws IOException {
    require(getTagWireType(tag) == WireFormat.WIRETYPE_VARINT, "wrong wire type");
    return in.readRawVarint64();
  }

  private static int length(CodedInputStream in, int tag) throws IOException {
    require(getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED, "wrong wire type");
    long length = in.readRawVarint64();
    require(length >= 0 && length <= in.getBytesUntilLimit(), "invalid length");
    return (int) length;
  }

  private static void skip(CodedInputStream in, int tag) throws IOException {
    switch (getTagWireType(tag)) {
      case WireFormat.WIRETYPE_LENGTH_DELIMITED -> in.skipRawBytes(length(in, tag));
      case WireFormat.WIRETYPE_START_GROUP, WireFormat.WIRETYPE_END_GROUP ->
          throw new InvalidProtocolBufferException("a WAL record has no groups");
      default -> in.skipField(tag);
    }
  }

  private static void require(boolean condition, String problem) throws IOException {
    if (!condition) {
      throw new InvalidProtocolBufferException(problem);
    }
  }
}
