package dev.etcdj.wal.record;

import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads walpb.Record in two steps, [#envelope] and [#payload], so that the checksum can be
/// verified before the data is interpreted. An absent field has the value zero.
public final class RecordDecoder {
  private static final EntryType[] ENTRY_TYPES = EntryType.values();

  /// A record's outer fields; the data lies in the array that was given.
  public record Envelope(int type, int crc, int dataOffset, int dataLength) {}

  /// More than any record holds: a greater length is damage.
  private static final long MOST_DATA_BYTES = 1L << 35;

  private RecordDecoder() {}

  /// @return null when the bytes are no walpb.Record
  public static @Nullable Envelope envelope(byte[] array, int offset, int length) {
    ProtoReader in = new ProtoReader(array, offset, length);
    long type = 0;
    int crc = 0;
    int dataOffset = offset;
    int dataLength = 0;
    for (int field; (field = in.nextField()) != 0; ) {
      switch (field) {
        case 1 -> type = in.number();
        case 2 -> crc = (int) in.number();
        case 3 -> {
          dataLength = in.length();
          dataOffset = in.position();
          in.skip(dataLength);
        }
        default -> in.skipUnknown();
      }
    }
    boolean plausible = !in.malformed() && type > 0 && type <= Integer.MAX_VALUE;
    return plausible ? new Envelope((int) type, crc, dataOffset, dataLength) : null;
  }

  /// The length of a record as its own first fields declare it. Not all bytes of the record need to
  /// be there.
  ///
  /// @return -1 when there are too few bytes, or when they do not look like the head of a record
  ///     and a first byte of data
  public static long declaredLength(byte[] array, int offset, int available) {
    ProtoReader in = new ProtoReader(array, offset, available);
    if (in.nextField() != 1 || in.number() <= 0 || in.nextField() != 2) {
      return -1;
    }
    in.number();
    if (in.nextField() != 3) {
      return -1;
    }
    long dataLength = in.declaredLength();
    int data = in.position();
    boolean dataBegins = !in.malformed() && data < offset + available && array[data] != 0;
    return dataBegins && dataLength >= 0 && dataLength < MOST_DATA_BYTES
        ? data - offset + dataLength
        : -1;
  }

  /// @return null when the data is not what the type says, or the type is unknown
  public static @Nullable WalRecord payload(byte[] array, Envelope envelope) {
    ProtoReader in = new ProtoReader(array, envelope.dataOffset(), envelope.dataLength());
    WalRecord record =
        switch (envelope.type()) {
          case WalRecord.METADATA -> metadata(in);
          case WalRecord.ENTRY -> entry(array, in);
          case WalRecord.STATE -> state(in);
          case WalRecord.CHECKSUM -> new WalRecord.Checksum(envelope.crc());
          case WalRecord.SNAPSHOT -> snapshot(array, in);
          default -> null;
        };
    return in.malformed() ? null : record;
  }

  private static WalRecord metadata(ProtoReader in) {
    long nodeId = 0;
    long clusterId = 0;
    for (int field; (field = in.nextField()) != 0; ) {
      switch (field) {
        case 1 -> nodeId = in.number();
        case 2 -> clusterId = in.number();
        default -> in.skipUnknown();
      }
    }
    return new WalRecord.Metadata(new WalMetadata(nodeId, clusterId));
  }

  private static @Nullable WalRecord entry(byte[] array, ProtoReader in) {
    long type = 0;
    long term = 0;
    long index = 0;
    Bytes data = Bytes.EMPTY;
    for (int field; (field = in.nextField()) != 0; ) {
      switch (field) {
        case 1 -> type = in.number();
        case 2 -> term = in.number();
        case 3 -> index = in.number();
        case 4 -> {
          int length = in.length();
          data = Bytes.wrap(Arrays.copyOfRange(array, in.position(), in.position() + length));
          in.skip(length);
        }
        default -> in.skipUnknown();
      }
    }
    for (EntryType known : ENTRY_TYPES) {
      if (known.number() == type) {
        return new WalRecord.LogEntry(new Entry(term, index, known, data));
      }
    }
    return null;
  }

  private static @Nullable WalRecord state(ProtoReader in) {
    long term = 0;
    long vote = 0;
    long commit = 0;
    for (int field; (field = in.nextField()) != 0; ) {
      switch (field) {
        case 1 -> term = in.number();
        case 2 -> vote = in.number();
        case 3 -> commit = in.number();
        case 4 -> {
          return null; // the data of an entry, whose record's type is damaged
        }
        default -> in.skipUnknown();
      }
    }
    return new WalRecord.State(new HardState(term, vote, commit));
  }

  private static @Nullable WalRecord snapshot(byte[] array, ProtoReader in) {
    long index = 0;
    long term = 0;
    ConfState members = ConfState.EMPTY;
    for (int field; (field = in.nextField()) != 0; ) {
      switch (field) {
        case 1 -> index = in.number();
        case 2 -> term = in.number();
        case 3 -> {
          int length = in.length();
          ConfState read = confState(new ProtoReader(array, in.position(), length));
          if (read == null) {
            return null;
          }
          members = read;
          in.skip(length);
        }
        default -> in.skipUnknown();
      }
    }
    return new WalRecord.Snapshot(new WalSnapshot(index, term, members));
  }

  private static @Nullable ConfState confState(ProtoReader in) {
    List<List<Long>> ids =
        List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    boolean autoLeave = false;
    for (int field; (field = in.nextField()) != 0; ) {
      switch (field) {
        case 1, 2, 3, 4 -> in.numbers(ids.get(field - 1));
        case 5 -> autoLeave = in.number() != 0;
        default -> in.skipUnknown();
      }
    }
    return in.malformed()
        ? null
        : new ConfState(ids.get(0), ids.get(1), ids.get(2), ids.get(3), autoLeave);
  }
}
