package dev.etcdj.server.durable.convert;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.raftpb.ConfState;
import dev.etcdj.proto.raftpb.Snapshot;
import dev.etcdj.proto.raftpb.SnapshotMetadata;
import dev.etcdj.proto.snappb.snapshot;
import dev.etcdj.wal.record.WalSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/// etcd's `<term>-<index>.snap` files. etcd 3.5 and 3.6 ignore a snapshot record of the WAL that
/// has no such file.
///
/// ```
/// file = snappb.snapshot { CRC-32C of data, data = raftpb.Snapshot { v2 store, metadata } }
/// ```
final class SnapFile {
  private SnapFile() {}

  static Path path(Path folder, WalSnapshot point) {
    return folder.resolve("%016x-%016x.snap".formatted(point.term(), point.index()));
  }

  /// Returns the v2 store in `file`.
  ///
  /// @throws StorageException if the file is missing or damaged
  static byte[] read(Path file) {
    try {
      snapshot envelope = snapshot.parseFrom(Files.readAllBytes(file));
      int crc = crc(envelope.getData());
      if (envelope.getData().isEmpty() || crc != envelope.getCrc()) {
        throw new StorageException(
            file, -1, "checksum %08x".formatted(envelope.getCrc()), "%08x".formatted(crc));
      }
      return Snapshot.parseFrom(envelope.getData()).getData().toByteArray();
    } catch (IOException e) {
      throw new StorageException(file, -1, "cannot be read: " + e, e);
    }
  }

  static byte[] encode(WalSnapshot point, byte[] v2Store) {
    ByteString data =
        Snapshot.newBuilder()
            .setData(ByteString.copyFrom(v2Store))
            .setMetadata(
                SnapshotMetadata.newBuilder()
                    .setIndex(point.index())
                    .setTerm(point.term())
                    .setConfState(
                        ConfState.newBuilder()
                            .addAllVoters(point.confState().voters())
                            .addAllLearners(point.confState().learners())))
            .build()
            .toByteString();
    return snapshot.newBuilder().setCrc(crc(data)).setData(data).build().toByteArray();
  }

  private static int crc(ByteString data) {
    CRC32C crc = new CRC32C();
    crc.update(data.asReadOnlyByteBuffer());
    return (int) crc.getValue();
  }
}
