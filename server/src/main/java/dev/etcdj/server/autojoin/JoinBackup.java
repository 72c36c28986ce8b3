package dev.etcdj.server.autojoin;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.StartException;
import java.io.IOException;

/// The continuous backup, as auto-join uses it. Each method blocks, and throws `IOException` if the
/// object store fails.
public interface JoinBackup {
  /// For a member without `--backup-url`.
  JoinBackup NONE =
      new JoinBackup() {
        @Override
        public void restore(ServerConfig founding) {}

        @Override
        public long newestRevision() {
          return 0;
        }
      };

  /// Restores the newest state into the data directory. Does nothing if the backup is empty.
  ///
  /// @param founding lists the member alone
  /// @throws IOException with the cause and the step that ends it
  /// @throws StartException if the data directory holds a member
  void restore(ServerConfig founding) throws IOException, StartException;

  /// The newest revision that can be restored; 0 unless it is known to be this cluster's.
  long newestRevision() throws IOException;
}
