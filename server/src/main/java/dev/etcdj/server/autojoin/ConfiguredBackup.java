package dev.etcdj.server.autojoin;

import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.FoundingRestore;
import dev.etcdj.server.config.BackupConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.StartException;
import java.io.IOException;

/// The backup at `--backup-url`, which is opened for each call.
final class ConfiguredBackup implements JoinBackup {
  private final BackupConfig config;

  ConfiguredBackup(BackupConfig config) {
    this.config = config;
  }

  @Override
  public void restore(ServerConfig founding) throws IOException, StartException {
    FoundingRestore.run(founding);
  }

  @Override
  public long newestRevision() throws IOException {
    try (Backup backup = open()) {
      return backup.newest().map(BackupPoint::revision).orElse(0L);
    }
  }

  /// For a member with data. A share that is not mounted must not pass for an empty backup.
  private Backup open() throws IOException {
    Backup backup = Backup.open(config);
    backup.expectObjects();
    return backup;
  }
}
