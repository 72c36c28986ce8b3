package dev.etcdj.etcdutl.offline;

import dev.etcdj.mvcc.bbolt.BboltReader;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/// Compares a backup with its digest while others read it already.
final class DigestCheck {
  private final FutureTask<Void> task;

  /// Begins with it.
  DigestCheck(Path backup, BboltReader.Listener reads) {
    task =
        new FutureTask<>(
            () -> {
              BackupFile.requireDigest(backup, reads);
              return null;
            });
    Thread.ofPlatform().name("digest").daemon().start(task);
  }

  /// Returns when the backup is known to be whole.
  ///
  /// @throws OfflineException when it is not
  void finish() throws OfflineException {
    try {
      task.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof OfflineException found) {
        throw found;
      }
      throw new OfflineException("cannot check the digest: " + e.getCause(), e);
    } catch (InterruptedException e) {
      throw new OfflineException("interrupted while it checks the digest", e);
    }
  }
}
