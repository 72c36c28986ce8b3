package dev.etcdj.server.durable.snapshot;

import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.bbolt.BboltWriter;
import dev.etcdj.raft.log.Snapshot;
import java.nio.file.Path;

/// Writes a store into a file in bbolt's format, as an etcd leader sends it.
public final class BboltSnapshots {
  private BboltSnapshots() {}

  /// Writes what `view` shows, then closes it.
  public static StoreSnapshot write(Path folder, Snapshot metadata, ReadView view) {
    Path file = StoreSnapshot.fileIn(folder, metadata, view);
    try (view) {
      StoreSnapshot.copy(view, BboltWriter.create(file));
      return new StoreSnapshot(metadata, file);
    }
  }
}
