package dev.etcdj.wal.record;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// Turns records into frames in one reusable buffer, byte for byte as etcd 3.7 does.
///
/// ```
/// ┌──────────────────────────────┬───────────────────────────────────┬───────────┐
/// │ u64 LE                       │ walpb.Record, n bytes             │ p zeros   │
/// │ bits 0..55 n, 56..58 p,      │ 08 type  10 crc  1a length data   │ so that   │
/// │ bit 63 set when p > 0        │                                   │ 8 | n + p │
/// └──────────────────────────────┴───────────────────────────────────┴───────────┘
/// ```
///
/// `crc` runs over the `data` of all records since the log began. The buffer grows as needed;
/// [#drained] gives back the memory that an unusually long record took.
@OwnedBy("wal-sync")
public final class RecordEncoder {
  private static final int FIRST_BYTES = 1 << 16;
  private static final int USUAL_BYTES = 1 << 20;

  /// A tag and the longest varint.
  private static final int MAX_FIELD_BYTES = 11;

  /// Writes some fields of a message.
  private interface Fields {
    void writeTo(CodedOutputStream out) throws IOException;
  }

  private final RunningCrc crc;
  // The fields before the data of a walpb.Record, and before the data of a raftpb.Entry.
  private final byte[] envelope = new byte[3 * MAX_FIELD_BYTES];
  private final byte[] head = new byte[4 * MAX_FIELD_BYTES];
  private ByteBuffer frames = newBuffer(FIRST_BYTES);

  /// @param crc the checksum so far; from now on this encoder continues it
  public RecordEncoder(RunningCrc crc) {
    this.crc = crc;
  }

  /// Begins a segment: the record holds the running checksum and no data.
  public void checksum() {
    put(WalRecord.CHECKSUM, 0, Bytes.EMPTY);
  }

  public void metadata(WalMetadata metadata) {
    Fields fields =
        out -> {
          out.writeUInt64(1, metadata.nodeId());
          out.writeUInt64(2, metadata.clusterId());
        };
    put(WalRecord.METADATA, encode(fields, head), Bytes.EMPTY);
  }

  /// The type of a normal entry and the data of an empty one are zero and left out, as etcd does.
  public void entry(Entry entry) {
    Fields fields =
        out -> {
          if (entry.type() != EntryType.NORMAL) {
            out.writeEnum(1, entry.type().number());
          }
          out.writeUInt64(2, entry.term());
          out.writeUInt64(3, entry.index());
          writeLengthUnlessEmpty(out, 4, entry.data().length());
        };
    put(WalRecord.ENTRY, encode(fields, head), entry.data());
  }

  public void state(HardState state) {
    Fields fields =
        out -> {
          out.writeUInt64(1, state.term());
          out.writeUInt64(2, state.vote());
          out.writeUInt64(3, state.commit());
        };
    put(WalRecord.STATE, encode(fields, head), Bytes.EMPTY);
  }

  /// The configuration is left out only at index 0, where etcd does so too.
  public void snapshot(WalSnapshot snapshot) {
    Bytes members = snapshot.index() > 0 ? confState(snapshot.confState()) : Bytes.EMPTY;
    Fields fields =
        out -> {
          out.writeUInt64(1, snapshot.index());
          out.writeUInt64(2, snapshot.term());
          writeLengthUnlessEmpty(out, 3, members.length());
        };
    put(WalRecord.SNAPSHOT, encode(fields, head), members);
  }

  /// Number of bytes that wait to be written.
  public int pendingBytes() {
    return frames.position();
  }

  /// The bytes that wait to be written; valid until the next record is put.
  public ByteBuffer pending() {
    return frames.duplicate().flip();
  }

  /// Empties the buffer, because its bytes have been written.
  public void drained() {
    if (frames.capacity() > 2 * USUAL_BYTES) {
      frames = newBuffer(USUAL_BYTES);
    }
    frames.clear();
  }

  /// The checksum up to the last record put.
  public int crc() {
    return crc.value();
  }

  /// Appends a frame whose data is the first `headBytes` of `head`, followed by `rest`.
  private void put(int type, int headBytes, Bytes rest) {
    int dataBytes = headBytes + rest.length();
    crc.update(head, 0, headBytes);
    crc.update(rest.unsafeArray(), 0, rest.length());
    Fields fields =
        out -> {
          out.writeInt64(1, type);
          out.writeUInt32(2, crc.value());
          writeLengthUnlessEmpty(out, 3, dataBytes);
        };
    int envelopeBytes = encode(fields, envelope);
    int recordBytes = envelopeBytes + dataBytes;
    int padBytes = -recordBytes & 7;
    ByteBuffer out = room(Long.BYTES + recordBytes + padBytes);
    out.putLong(recordBytes | (padBytes == 0 ? 0 : (0x80L | padBytes) << 56));
    out.put(envelope, 0, envelopeBytes).put(head, 0, headBytes).put(rest.unsafeArray());
    for (int pad = 0; pad < padBytes; pad++) {
      out.put((byte) 0);
    }
  }

  private ByteBuffer room(int bytes) {
    if (frames.remaining() < bytes) {
      int needed = Math.addExact(frames.position(), bytes);
      long doubled = Math.min(2L * frames.capacity(), Integer.MAX_VALUE - 8);
      frames = newBuffer((int) Math.max(needed, doubled)).put(frames.flip());
    }
    return frames;
  }

  private static ByteBuffer newBuffer(int bytes) {
    return ByteBuffer.allocateDirect(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  private static Bytes confState(ConfState state) {
    return Bytes.wrap(
        dev.etcdj.proto.raftpb.ConfState.newBuilder()
            .addAllVoters(state.voters())
            .addAllLearners(state.learners())
            .addAllVotersOutgoing(state.votersOutgoing())
            .addAllLearnersNext(state.learnersNext())
            .setAutoLeave(state.autoLeave())
            .build()
            .toByteArray());
  }

  /// Writes the tag and length of a field whose bytes the caller appends.
  private static void writeLengthUnlessEmpty(CodedOutputStream out, int field, int length)
      throws IOException {
    if (length > 0) {
      out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(length);
    }
  }

  /// @return the number of bytes written to `array`
  private static int encode(Fields fields, byte[] array) {
    CodedOutputStream out = CodedOutputStream.newInstance(array);
    try {
      fields.writeTo(out);
    } catch (IOException e) {
      throw new IllegalStateException("the fields of a WAL record exceed their buffer", e);
    }
    return out.getTotalBytesWritten();
  }
}
