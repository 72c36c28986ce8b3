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
    try (Backup backup = Backup.open(config)) {
      return backup.newest().map(BackupPoint::revision).orElse(0L);
    }
  }

  @Override
  public long highestRevision() throws IOException {
    return newestRevision();
  }

  @Override
  public void reserve(long revision) throws IOException {}
}
