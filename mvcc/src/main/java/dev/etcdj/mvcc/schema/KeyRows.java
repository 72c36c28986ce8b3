package dev.etcdj.mvcc.schema;

import dev.etcdj.proto.check.StorageException;
import java.nio.file.Path;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/// What a row of bucket `key` has to be for a member to start on it (KV-113).
public final class KeyRows {
  private KeyRows() {}

  /// A put may have no bytes at all: `snapshot restore --bump-revision` writes one to carry a
  /// revision, here and in etcd.
  ///
  /// @param length of the value, at the beginning of its array
  /// @throws StorageException when the row is no change of a key
  public static WireKeyValue parse(byte[] row, byte[] value, int length) {
    if (row.length != RevisionKey.BYTES && row.length != RevisionKey.BYTES + 1) {
      throw damaged(row, "key of " + row.length + " bytes, expected 17 or 18", null);
    }
    WireKeyValue kv;
    try {
      kv = WireKeyValue.parse(value, length);
    } catch (IllegalArgumentException e) {
      throw damaged(row, "value is no KeyValue", e);
    }
    boolean isPut = length > 0 && !RevisionKey.isTombstone(row);
    if (isPut && (kv.version() <= 0 || kv.modRevision() != RevisionKey.main(row))) {
      throw damaged(row, "value is of revision " + kv.modRevision(), null);
    }
    return kv;
  }

  private static StorageException damaged(byte[] row, String what, @Nullable Throwable cause) {
    return new StorageException(
        Path.of("bucket key"),
        -1,
        "is damaged: row " + HexFormat.of().formatHex(row) + ": " + what,
        cause);
  }
}
