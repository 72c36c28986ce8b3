package dev.etcdj.server.autojoin;

import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupRevisions;
import dev.etcdj.server.backup.archive.ClaimFiles;
import dev.etcdj.server.backup.archive.FoundingRestore;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.StartException;
import java.io.IOException;
import java.util.Objects;

/// The backup at `--backup-url`, which is opened for each call.
final class ConfiguredBackup implements JoinBackup {
  private final ServerConfig config;

  ConfiguredBackup(ServerConfig config) {
    this.config = config;
  }

  @Override
  public void restore(ServerConfig founding) throws IOException, StartException {
    FoundingRestore.run(founding);
  }

  @Override
  public long newestRevision() throws IOException {
    ClaimFiles claims =
        new ClaimFiles(DataDir.of(config.storage()), Objects.requireNonNull(config.backup().url()));
    try (Backup backup = Backup.open(config.backup())) {
      // A share that is not mounted must not pass for an empty backup.
      backup.expectObjects();
      return BackupRevisions.newestOwn(backup, claims.read());
    }
  }
}
