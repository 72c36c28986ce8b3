package dev.etcdj.server.fuzz;

import com.google.common.primitives.Bytes;
import com.google.protobuf.CodedOutputStream;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.MemoryFileStore;
import dev.etcdj.wal.io.StoredFile;
import dev.etcdj.wal.record.RecordDecoder;
import dev.etcdj.wal.record.RecordEncoder;
import dev.etcdj.wal.record.RunningCrc;
import dev.etcdj.wal.record.WalMetadata;
import dev.etcdj.wal.record.WalRecord;
import dev.etcdj.wal.record.WalSnapshot;
import dev.etcdj.wal.recovery.LogOpener;
import dev.etcdj.wal.recovery.ReplayLimits;
import dev.etcdj.wal.segment.SegmentName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Each piece of an input is a record's type and its data, and gets a frame with the right
/// checksum. A checksum record begins a segment. A piece of type 0 is written as it is.
final class WalTarget implements FuzzTarget {
  private static final Path FOLDER = Path.of("/wal");

  @Override
  public List<byte[]> seeds() {
    var members = new ConfState(List.of(1L), List.of(2L), List.of(3L), List.of(4L), true);
    RecordEncoder log = new RecordEncoder(new RunningCrc());
    log.checksum();
    log.metadata(new WalMetadata(1, 2));
    log.snapshot(new WalSnapshot(0, 0, ConfState.EMPTY));
    log.entry(Samples.entry(1, 1));
    log.entry(Samples.entry(1, 2));
    log.state(new HardState(1, 1, 1));
    log.checksum();
    log.metadata(new WalMetadata(1, 2));
    log.entry(Samples.entry(2, 2));
    log.snapshot(new WalSnapshot(5, 2, members));
    log.state(new HardState(2, 1, 5));
    log.entry(Samples.entry(2, 6));
    byte[] frames = new byte[log.pendingBytes()];
    log.pending().get(frames);
    List<byte[]> records = new ArrayList<>();
    // Each of these records is shorter than 128 bytes.
    for (int at = 0; at < frames.length; at += Long.BYTES + (frames[at] + 7 & ~7)) {
      var record = RecordDecoder.envelope(frames, at + Long.BYTES, frames[at]);
      byte[] data =
          Arrays.copyOfRange(
              frames, record.dataOffset(), record.dataOffset() + record.dataLength());
      records.add(Bytes.concat(new byte[] {(byte) record.type()}, data));
    }
    return List.of(
        FuzzTarget.join(records),
        FuzzTarget.join(records.subList(0, 6)),
        Bytes.concat(new byte[1], frames, new byte[512]));
  }

  @Override
  public void parse(byte[] input) throws IOException {
    FileStore files = write(FuzzTarget.split(input));
    try {
      LogOpener.read(files, FOLDER, Long.MAX_VALUE, _ -> true);
      var log = LogOpener.open(files, FOLDER, 512, true, new ReplayLimits(Long.MAX_VALUE, 1, 8));
      log.index().read(log.index().firstIndex(), Long.MAX_VALUE, Long.MAX_VALUE);
    } catch (StorageException damaged) {
      // This is the log's error.
    }
  }

  private static FileStore write(List<byte[]> pieces) throws IOException {
    FileStore files = new MemoryFileStore();
    files.createDirectories(FOLDER);
    RunningCrc crc = new RunningCrc();
    StoredFile segment = null;
    int segments = 0;
    for (byte[] piece : pieces) {
      if (piece.length == 0) {
        continue;
      }
      int type = piece[0] & 7;
      byte[] data = Arrays.copyOfRange(piece, 1, piece.length);
      if (segment == null || type == WalRecord.CHECKSUM) {
        String name = new SegmentName(segments++, (piece[0] & 0xff) >> 3).fileName();
        segment = files.open(FOLDER.resolve(name), FileStore.Access.CREATE);
      }
      segment.write(type == 0 ? ByteBuffer.wrap(data) : frame(type, data, crc), segment.size());
    }
    return files;
  }

  private static ByteBuffer frame(int type, byte[] data, RunningCrc crc) throws IOException {
    crc.update(data, 0, data.length);
    ByteBuffer frame = ByteBuffer.allocate(data.length + 32).order(ByteOrder.LITTLE_ENDIAN);
    CodedOutputStream out = CodedOutputStream.newInstance(frame.position(Long.BYTES));
    out.writeInt64(1, type);
    out.writeUInt32(2, crc.value());
    out.writeByteArray(3, data);
    int length = out.getTotalBytesWritten();
    int pad = -length & 7;
    frame.putLong(0, length | (pad == 0 ? 0 : (0x80L | pad) << 56));
    return frame.position(0).limit(Long.BYTES + length + pad);
  }
}
