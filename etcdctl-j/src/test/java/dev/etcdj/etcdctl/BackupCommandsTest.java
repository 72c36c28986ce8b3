package dev.etcdj.etcdctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: against etcd, or a member without a backup, each `backup` command says why it cannot
/// work. `docs/operating/backup.md` runs them against a member with one.
class BackupCommandsTest {
  @Test
  void aServerWithoutABackupIsNamedAsSuch() {
    try (TestServer server = TestServer.startAnother()) {
      RunningCommand.await(() -> RunningCommand.start(server, "get key").exit() == 0);
      for (String verb : List.of("status", "snapshot", "claim")) {
        RunningCommand command = RunningCommand.start(server, "backup " + verb);
        assertEquals(1, command.exit());
        String text = command.printed();
        assertTrue(text.contains("it is etcd or") || text.contains("with --backup-url"), text);
      }
    }
  }
}
