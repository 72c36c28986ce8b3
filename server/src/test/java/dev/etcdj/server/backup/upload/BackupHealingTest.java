package dev.etcdj.server.backup.upload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.backup.archive.BackupVerification;
import dev.etcdj.server.backup.archive.LogHeader;
import dev.etcdj.server.backup.archive.StateHash;
import dev.etcdj.server.backup.upload.BackupHealth.State;
import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: members notice when the newest state cannot be restored, say so, and heal the backup
/// with a snapshot.
class BackupHealingTest extends BackupWorld {
  private static final String PART = "parts/0000000000000001-00000000";
  private static final String MANIFEST = "snapshots/0000000000000001";
  private static final String OLD_LOG = "log/0000000000000005";

  @ParameterizedTest
  @ValueSource(strings = {PART, MANIFEST, OLD_LOG, "log/0000000000000040"})
  void aDeletedObjectIsHealedWithinARound(String name) throws IOException {
    Node leader = new Node(1, "a").leads();
    run(40, leader);
    objects.remove(name);
    run(17, leader);
    assertEquals(State.HEALTHY, leader.state());
    assertEquals(57, restoreNewest());
    assertTrue(verify().isNewestRestorable());
  }

  @ParameterizedTest
  @ValueSource(strings = {PART, MANIFEST, OLD_LOG})
  void aFlippedBitIsHealed(String name) throws IOException {
    Node leader = new Node(1, "a").leads();
    run(20, leader);
    objects.get(name)[objects.get(name).length - 6] ^= 1;
    assertThrows(IOException.class, this::restoreNewest);
    run(35, leader);
    assertEquals(1, leader.uploader.breaks());
    assertEquals(55, restoreNewest());
  }

  @Test
  void anIdleClusterHealsWithinTwoMinutes() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(10, leader);
    idle(60, leader);
    objects.remove(PART);
    idle(122, leader);
    assertEquals(10, restoreNewest());
  }

  @Test
  void allMembersReportABreakUntilItIsHealed() throws IOException {
    Node leader = new Node(1, "a").leads();
    Node follower = new Node(2, "a");
    run(100, leader, follower);
    leader.failsSnapshots = true;
    objects.remove(OLD_LOG);
    run(17, leader, follower);
    for (Node node : List.of(leader, follower)) {
      assertEquals(State.UNRESTORABLE, node.state());
      assertEquals(117, node.uploader.status().ageSeconds());
    }
    assertTrue(leader.uploader.status().reason().endsWith("no snapshot"));
    assertEquals(1, leader.uploader.breaks());

    run(2, follower.leads());
    assertEquals(State.HEALTHY, follower.state());
    assertEquals(119, restoreNewest());
  }

  @Test
  void aShareThatWasAwayIsHealedWhenItIsBack() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(10, leader);
    NavigableMap<String, byte[]> share = objects;
    objects = new TreeMap<>();
    run(4, leader);
    objects = share;
    run(3, leader);
    assertEquals(List.of("1:1-10", "1:15-17"), ranges());
    assertEquals(State.HEALTHY, leader.state());
  }

  @Test
  void aBackupWithoutItsLogIsContinuedByItsOwner() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(10, leader);
    objects.subMap("log/", "log0").clear();
    Node stranger = new Node(1, "b").leads();
    run(30, stranger);
    assertEquals(State.REFUSED, stranger.state());
    run(8, leader);
    assertEquals(18, restoreNewest());
  }

  @Test
  void anObjectThatALateUploadHasReplacedIsFoundAndHealed() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(200, leader);
    replaceObject198();

    BackupVerification found = verify();
    assertFalse(found.isNewestRestorable());
    assertEquals(
        List.of("the log has a gap: entries 198 to 198 are missing before object " + log(199)),
        found.problems());
    run(32, leader);
    assertEquals(232, restoreNewest());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNewUploaderChecksTheLastObjectsOfTheOneBefore(boolean hasLedBefore) throws IOException {
    Node first = new Node(1, "a");
    Node second = new Node(2, "a");
    (hasLedBefore ? second : first).leads();
    run(20, first, second);
    run(180, first.leads(), second);
    run(2, second.leads());
    replaceObject198();
    assertFalse(verify().isNewestRestorable());
    run(32, second);
    assertEquals(234, restoreNewest());
  }

  private void replaceObject198() throws IOException {
    // The late upload has fewer entries than the object that it replaces.
    LogHeader before = reader().findHeader(197);
    objects.remove(log(198));
    reader()
        .append(
            new LogHeader(
                198, before.timelineId(), 2, 2, 198, before.end(), 0, before.fingerprint()),
            List.of());
  }

  @Test
  void aRoundCostsTheSameHoweverLongTheLogIs() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(2, leader);
    for (int object = 0; object < 5_000; object++) {
      leader.apply(1);
      assertFalse(leader.uploader.step(false));
    }
    objects.remove(log(2_500));
    leader.mostListed = 0;
    requests.clear();
    run(30, leader);
    assertEquals(1_000, leader.mostListed);
    assertEquals(2 * 3, requests.get("LIST"));
    assertTrue(requests.get("GET") <= 30 + 2 * (1 + 64 + 16), requests.toString());
    run(17, leader);
    assertEquals(1, leader.uploader.breaks());
  }

  @Test
  void anyMemberUploadsASnapshotOnRequest() throws IOException {
    Node leader = new Node(1, "a").leads();
    Node follower = new Node(2, "a");
    run(5, leader, follower);
    CompletableFuture<Void> done = follower.uploader.requestSnapshot();
    assertTrue(follower.uploader.requestSnapshot().isCompletedExceptionally());
    idle(2, leader, follower);
    done.resultNow();
    assertEquals(List.of("1:1-5", "1:5-5"), ranges());

    follower.failsSnapshots = true;
    done = follower.uploader.requestSnapshot();
    idle(2, leader, follower);
    assertEquals("no snapshot", done.exceptionNow().getMessage());
  }

  @Test
  void aClusterThatIsIdleFromItsFirstObjectOnWritesOnlyHeartbeats() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(1, leader);
    idle(65, leader);
    assertEquals(4, reader().newestHeader().sequence());
  }

  @Test
  void aRestartDoesNotMakeAnOldBackupLookFresh() throws IOException {
    Node leader = new Node(1, "a").leads();
    Node follower = new Node(2, "a");
    run(3, leader, follower);
    leader.isCutOff = true;
    follower.isCutOff = true;
    run(100, leader, follower);
    follower = follower.restarted(103);
    idle(1, follower);
    assertEquals(State.WAITING, follower.state());
    assertEquals(101, follower.uploader.status().ageSeconds());
    idle(4, follower);
    assertEquals(State.HEALTHY, follower.state());
  }

  @Test
  void theLogCarriesARecentHashOfTheStore() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(5, leader);
    idle(5, leader);
    assertEquals(new StateHash(5, -1, 35), reader().newestHeader().hash());
  }
}
