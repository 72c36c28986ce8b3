package dev.etcdj.server.backup.upload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.backup.upload.BackupHealth.State;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a backup is healthy only while the key file on disk restores it.
class BackupKeyFileTest extends BackupWorld {
  private static final String OLD = "1".repeat(64);
  private static final String NEW = "2".repeat(64);

  @TempDir Path folder;

  private void writeKeys(String... keys) throws IOException {
    keyFile = Files.writeString(folder.resolve("key"), String.join("\n", keys));
  }

  @ParameterizedTest
  @ValueSource(strings = {"overwritten", "emptied", "deleted"})
  void everyMemberReportsALostKeyUntilItReturns(String fault) throws IOException {
    writeKeys(OLD);
    Node leader = new Node(1, "a").leads();
    Node follower = new Node(2, "a");
    run(3, leader, follower);
    writeKeys(fault.equals("overwritten") ? NEW : "");
    if (fault.equals("deleted")) {
      Files.delete(folder.resolve("key"));
    }
    CompletableFuture<Void> snapshot = leader.uploader.requestSnapshot();
    idle(1, leader, follower);
    assertThrows(IOException.class, this::restoreNewest);
    assertEquals(State.FAILING, leader.state());
    assertEquals(State.FAILING, follower.state());
    assertTrue(snapshot.isCompletedExceptionally());
    run(70, leader, follower);
    assertTrue(leader.uploader.status().ageSeconds() > 70, "the alert reads the age");

    writeKeys(NEW, OLD);
    run(1, leader, follower);
    assertEquals(State.HEALTHY, leader.state());
    assertEquals(74, restoreNewest());
  }

  @Test
  void aFormerKeyIsNeededUntilTheNextSnapshot() throws IOException {
    writeKeys(OLD);
    Node member = new Node(1, "a").leads();
    run(3, member);
    writeKeys(NEW, OLD);
    member = member.restarted(3);
    run(3, member);
    writeKeys(NEW);
    run(1, member);
    assertEquals(State.FAILING, member.state());

    writeKeys(NEW, OLD);
    var _ = member.uploader.requestSnapshot();
    run(3, member);
    writeKeys(NEW);
    run(1, member);
    assertEquals(State.HEALTHY, member.state());
    assertEquals(11, restoreNewest());
  }
}
