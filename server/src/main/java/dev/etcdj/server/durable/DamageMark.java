package dev.etcdj.server.durable;

import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendListener;
import dev.etcdj.mvcc.backend.BackendSpace;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.CommitTimes;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// An empty file that records that the member has found damage in its store.
///
/// A start does not read the values. Without the mark, a member that has exited on a damaged value
/// would rejoin its cluster, possibly lead it, and exit again at the next read of that value. With
/// the mark, a start verifies every value first.
final class DamageMark {
  private static final Logger LOG = LoggerFactory.getLogger(DamageMark.class);

  private final Path file;

  DamageMark(DataDir dir) {
    this.file = dir.snap().resolve("damaged");
  }

  /// A listener that writes the mark before `next` hears of damage, which ends the process.
  BackendListener writingBefore(BackendListener next) {
    return new BackendListener() {
      @Override
      public void failed(StorageException failure) {
        if (!MemberLog.remedy(failure).isEmpty()) {
          write();
        }
        next.failed(failure);
      }

      @Override
      public void committed(CommitTimes times) {
        next.committed(times);
      }

      @Override
      public void spaceChanged(BackendSpace space) {
        next.spaceChanged(space);
      }
    };
  }

  private void write() {
    try {
      Files.write(file, new byte[0]);
    } catch (IOException e) {
      LOG.atWarn().setCause(e).log("cannot record that the store is damaged");
    }
  }

  /// If the mark exists, reads all values and then removes it.
  ///
  /// @throws StorageException when a value is damaged; the mark stays
  void verifyIfMarked(Backend backend) {
    if (!new RealFileStore().exists(file)) {
      return;
    }
    LOG.atInfo()
        .addKeyValue("path", file)
        .log("the member has found damage in its store before; verifying all values");
    try (ReadView view = backend.read()) {
      view.scanLent(Bucket.KEY, new byte[0], null, (_, _, _) -> true);
    }
    try {
      Files.delete(file);
    } catch (IOException e) {
      LOG.atWarn().setCause(e).log("the store is intact, but its mark cannot be removed");
    }
  }
}
