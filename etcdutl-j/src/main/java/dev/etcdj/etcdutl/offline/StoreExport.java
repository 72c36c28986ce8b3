package dev.etcdj.etcdutl.offline;

import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.mvcc.bbolt.BboltWriter;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.durable.StoreMap;
import dev.etcdj.server.durable.snapshot.StoreSnapshot;
import java.io.IOException;
import java.nio.file.Path;

/// Makes of a member's own store the backup that the member would have sent, in a temporary file.
/// Opening a store writes to it, so a copy is opened.
final class StoreExport {
  private StoreExport() {}

  /// Reads the copy of a store.
  interface Reader<T> {
    /// @param folder temporary; it holds the copy
    T read(Backend copy, Path folder) throws IOException;
  }

  /// The backup's file has no name any more, and goes when the reader is closed.
  ///
  /// @throws OfflineException when the store is in use, damaged or not whole, or room is short
  static BboltReader read(Path store) throws OfflineException {
    try {
      return readCopy(store, StoreExport::export);
    } catch (IOException | StorageException e) {
      throw new OfflineException("cannot make a backup of " + store + ": " + e.getMessage(), e);
    }
  }

  /// Runs `reader` on a temporary copy of `store`.
  ///
  /// @throws StorageException when the store is in use or damaged
  static <T> T readCopy(Path store, Reader<T> reader) throws IOException {
    Path parent = Path.of(System.getProperty("java.io.tmpdir"));
    try (ScratchFolder folder = new ScratchFolder(parent, "etcdutl-j")) {
      LmdbBackend.copyStore(store, folder.path());
      try (Backend backend = StoreMap.open(folder.path())) {
        requireWhole(backend);
        return reader.read(backend, folder.path());
      }
    }
  }

  private static void requireWhole(Backend backend) throws IOException {
    try (ReadView view = backend.read()) {
      if (Meta.consistentIndex(view) == 0) {
        throw new IOException("it is new, or its replacement by a snapshot was cut off");
      }
    }
  }

  private static BboltReader export(Backend copy, Path folder) throws IOException {
    Path backup = folder.resolve("backup");
    try (ReadView view = copy.read()) {
      StoreSnapshot.copy(view, BboltWriter.create(backup));
    }
    return BboltReader.open(backup);
  }
}
