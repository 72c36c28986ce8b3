package dev.etcdj.etcdutl.offline;

import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.mvcc.bbolt.BboltWriter;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.durable.Folders;
import dev.etcdj.server.durable.StoreMap;
import dev.etcdj.server.durable.snapshot.StoreSnapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Makes of a member's own store the backup that the member would have sent, in a temporary file.
/// Opening a store writes to it, so a copy is opened.
final class StoreExport {
  private StoreExport() {}

  /// The backup's file has no name any more, and goes when the reader is closed.
  ///
  /// @throws OfflineException when the store is in use, damaged or not whole, or room is short
  static BboltReader read(Path store) throws OfflineException {
    try {
      Path folder = Files.createTempDirectory("etcdutl-j");
      // The copy holds all values: it must not stay after Ctrl-C either.
      Thread cleaner = new Thread(() -> deleteWhileWritten(folder), "export-end");
      Runtime.getRuntime().addShutdownHook(cleaner);
      try {
        LmdbBackend.copyStore(store, folder);
        return BboltReader.open(export(folder));
      } finally {
        deleteWhileWritten(folder);
      }
    } catch (IOException | StorageException e) {
      throw new OfflineException("cannot make a backup of " + store + ": " + e.getMessage(), e);
    }
  }

  /// The export goes on while the process ends, and may add a file to the folder meanwhile.
  private static synchronized void deleteWhileWritten(Path folder) {
    try {
      Folders.delete(folder);
    } catch (UncheckedIOException added) {
      Folders.delete(folder);
    }
  }

  private static Path export(Path folder) throws IOException {
    Path backup = folder.resolve("backup");
    BackendOptions options = BackendOptions.of(() -> 0, () -> {});
    LmdbOptions lmdb = StoreMap.forFile(folder.resolve("db"));
    try (LmdbBackend backend = LmdbBackend.open(folder, lmdb, options);
        ReadView view = backend.read()) {
      if (Meta.consistentIndex(view) == 0) {
        throw new IOException("it is new, or its replacement by a snapshot was cut off");
      }
      StoreSnapshot.copy(view, BboltWriter.create(backup));
    }
    return backup;
  }
}
