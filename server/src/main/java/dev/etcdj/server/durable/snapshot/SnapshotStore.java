package dev.etcdj.server.durable.snapshot;

import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.CompressedRow;
import org.jspecify.annotations.Nullable;

/// Durable snapshots of leaders, by index, kept until the store has taken them over.
public interface SnapshotStore {
  /// Whether the snapshot `index` is there, whole.
  boolean has(long index);

  /// @param step called again and again while the contents are checked, which takes as long as they
  ///     are large; what it throws ends that
  /// @throws dev.etcdj.proto.check.StorageException when it is missing or damaged
  Contents open(long index, Runnable step);

  /// Drops the snapshots up to `index`.
  void removeUpTo(long index);

  /// What a snapshot says.
  interface Contents extends AutoCloseable {
    /// The rows of `bucket` in key order; users and roles under their full names.
    Rows rows(Bucket bucket);

    @Override
    void close();
  }

  /// Rows, one after the other.
  interface Rows {
    /// @return false behind the last one
    boolean next();

    byte[] key();

    byte[] value();

    /// The form in which the snapshot holds [#value], if it is compressed.
    default @Nullable CompressedRow compressed() {
      return null;
    }
  }
}
