package dev.etcdj.etcdctl.command;

import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.proto.files.Digests;
import java.nio.ByteBuffer;
import java.security.MessageDigest;

/// Checks that a snapshot is whole: its last 32 bytes are the SHA-256 of all before them.
final class SnapshotDigest {
  private static final int SIZE = 32;
  private static final int SECTOR = 512;

  private final MessageDigest sha256 = Digests.sha256();

  /// The last bytes that came; they may be the digest, so they are not yet in it.
  private ByteString tail = ByteString.EMPTY;

  private long size;

  void add(ByteString bytes) {
    size += bytes.size();
    ByteString all = tail.concat(bytes);
    int known = Math.max(0, all.size() - SIZE);
    for (ByteBuffer piece : all.substring(0, known).asReadOnlyByteBufferList()) {
      sha256.update(piece);
    }
    tail = all.substring(known);
  }

  /// @throws Failure with exit 5 when bytes are missing or wrong
  void check() {
    if (size % SECTOR != SIZE) {
      throw new Failure(Failure.INTERRUPTED, "sha256 checksum not found [bytes: " + size + "]");
    }
    if (!ByteString.copyFrom(sha256.digest()).equals(tail)) {
      throw new Failure(Failure.INTERRUPTED, "the snapshot does not match its sha256 checksum");
    }
  }
}
