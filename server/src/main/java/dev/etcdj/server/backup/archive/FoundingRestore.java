package dev.etcdj.server.backup.archive;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.StartException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Restores the newest state of the backup for a member that forms a cluster with `--auto-join`.
public final class FoundingRestore {
  /// More revisions than the lost cluster can have used after its last upload, so that no client
  /// has seen a higher revision than the restored one.
  public static final long REVISION_BUMP = 1_000_000_000L;

  private static final Logger LOG = LoggerFactory.getLogger(FoundingRestore.class);

  private FoundingRestore() {}

  /// Does nothing if backup is off, or if the object store says that it holds no backup.
  ///
  /// @param config lists the member alone
  /// @throws IOException if it is unknown whether there is a backup, or it cannot be restored
  public static void run(ServerConfig config) throws IOException, StartException {
    URI url = config.backup().url();
    if (url == null) {
      return;
    }
    if (url.getScheme().equals("file") && !Files.isDirectory(Path.of(url))) {
      // Its volume may not be mounted.
      throw new IOException(url + " is not a directory; create it if there is no backup yet");
    }
    try (Backup backup = Backup.open(config.backup())) {
      Optional<BackupPoint> newest = backup.newest();
      LogHeader head = backup.newestHeader();
      if (newest.isEmpty()) {
        requireNoWrites(backup, head, url);
        return;
      }
      LOG.atInfo()
          .addKeyValue("backup-url", url)
          .addKeyValue("revision", newest.get().revision())
          .log("auto-join: restoring the backup");
      // After a gap or a restore, the log runs ahead until the next snapshot is complete.
      long ahead = head == null ? 0 : Math.max(0, head.end().revision() - newest.get().revision());
      if (ahead > 0) {
        LOG.atWarn()
            .addKeyValue("lost-revisions", ahead)
            .log("auto-join: the backup has newer writes, but no snapshot leads to them");
      }
      var _ =
          new BackupRestore(backup, RestoreTarget.at(newest.get()))
              .intoDataDir(config, ahead + REVISION_BUMP);
    }
  }

  /// Only the operator may decide that an empty cluster replaces one that had keys.
  private static void requireNoWrites(Backup backup, @Nullable LogHeader head, URI url)
      throws IOException {
    if (head == null ? !backup.logSequences(0).isEmpty() : head.end().revision() > 1) {
      throw new IOException(
          url
              + " holds the log of a cluster but no snapshot; to start an empty cluster, delete its"
              + " objects or use another --backup-url");
    }
  }
}
