package dev.etcdj.server.backup.upload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupRetention;
import dev.etcdj.server.backup.upload.BackupHealth.State;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// Guarantees: the log in the backup has no gap while any member has the entries, only one cluster
/// writes a backup, and something can always be restored.
class BackupUploaderTest extends BackupWorld {
  @Test
  void aNewLeaderContinuesWithoutASnapshot() throws IOException {
    Node first = new Node(1, "a").leads();
    Node second = new Node(2, "a");
    run(5, first, second);
    second.apply(3);
    second.leads();
    run(5, second);
    assertEquals(List.of("1:1-13"), ranges());
  }

  @Test
  void aFollowerUploadsWhileTheLeaderCannotAndYieldsAfterwards() throws IOException {
    Node leader = new Node(1, "a").leads();
    Node follower = new Node(2, "a");
    run(3, leader, follower);
    assertFalse(follower.uploader.status().isUploader());
    leader.isCutOff = true;
    run(6, leader, follower);
    assertTrue(follower.uploader.status().isUploader());
    assertEquals(List.of("1:1-9"), ranges());
    leader.isCutOff = false;
    run(2, leader, follower);
    assertTrue(leader.uploader.status().isUploader());
    assertFalse(follower.uploader.status().isUploader());
    assertEquals(List.of("1:1-11"), ranges());
  }

  @Test
  void anUploadWhoseResponseIsLostIsNotRepeated() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(2, leader);
    leader.losesResponses = true;
    run(3, leader);
    leader.losesResponses = false;
    run(1, leader);
    assertEquals(List.of("1:1-6"), ranges());
  }

  @Test
  void aLongOutageCostsBoundedMemoryAndEndsWithASnapshot() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(3, leader);
    leader.isCutOff = true;
    leader.apply(5_000);
    run(100, leader);
    assertTrue(leader.uploader.bufferBytes() <= MEMORY_BYTES / 2);
    assertEquals(100, leader.uploader.status().ageSeconds());
    leader.isCutOff = false;
    run(2, leader);
    assertEquals(List.of("1:1-3", "1:5104-5105"), ranges());
    assertEquals(0, leader.uploader.status().ageSeconds());
  }

  @Test
  void aMemberWithLittleMemoryUploadsSmallObjects() throws IOException {
    Node leader = new Node(1, "a".repeat(1_000)).leads();
    leader.snapshotBytes = 200_000;
    run(1, leader);
    leader.apply(50);
    run(1, leader);
    assertEquals(List.of("1:1-52"), ranges());
    // A part has 6,250 bytes, and a log object has twelve entries.
    assertEquals(32, objects.subMap("parts/", "parts0").size());
    assertEquals(1 + 5, objects.subMap("log/", "log0").size());
  }

  @Test
  void aLogThatNoSnapshotLeadsToIsReported() throws IOException {
    Node old = new Node(1, "a").leads();
    run(3, old);
    run(20, old.successor("b"));
    objects.remove("snapshots/0000000000000004");
    assertEquals(3, newest().revision());
    List<String> problems = verify().problems();
    assertEquals(1, problems.size());
    assertTrue(problems.getFirst().startsWith("the log goes on to revision 20 of timeline 2"));
  }

  @Test
  void aNewClusterNeverTakesABackupThatHoldsData() throws IOException {
    run(3, new Node(1, "a").leads());
    Node other = new Node(1, "b").leads();
    run(60, other);
    assertTrue(other.uploader.isRefused());
    assertEquals(List.of("1:1-3"), ranges());
  }

  @Test
  void aSuccessorBeginsATimelineAndTheOldClusterUploadsNoMore() throws IOException {
    Node old = new Node(1, "a").leads();
    run(3, old);
    Node restored = old.successor("b");
    run(20, restored);
    run(30, old);
    assertTrue(old.uploader.isRefused());
    assertEquals(List.of("1:1-3", "2:2-20"), ranges());
  }

  @Test
  void ofTwoCopiesOfAClusterOnlyOneWrites() throws IOException {
    Node one = new Node(1, "a").leads();
    Node two = new Node(1, "a");
    run(3, one, two);
    two.leads().history = "b";
    run(30, one, two);
    assertTrue(two.uploader.isRefused());
    assertEquals(List.of("1:1-33"), ranges());
  }

  @Test
  void aClusterThatHasLostEntriesBeginsATimelineOnlyAfterAClaim() throws IOException {
    Node old = new Node(1, "a").leads();
    run(50, old);
    Node shorter = new Node(1, "b", old.claims.getFirst()).leads();
    run(17, shorter);
    assertTrue(shorter.uploader.isRefused());
    var _ = shorter.uploader.requestClaim();
    run(3, shorter);
    assertEquals(List.of("1:1-50", "2:18-20"), ranges());
  }

  @Test
  void aDamagedLastObjectIsFollowedByASnapshot() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(3, leader);
    objects.get("log/0000000000000003")[20] ^= 1;
    Node restarted = new Node(1, "a", leader.claims.getFirst()).leads();
    restarted.apply(3);
    run(10, restarted);
    assertEquals(13, newest().revision());
    assertEquals(13, verify().ranges().getLast().end().revision());
  }

  @Test
  void retentionKeepsItsWholePeriodAndNoMore() throws IOException {
    Node leader = new Node(1, "a").leads();
    for (int minute = 0; minute < 40; minute++) {
      nowMillis += 59_000;
      run(1, leader);
    }
    List<Backup.Range> kept = verify().ranges();
    long oldestAge = nowMillis - kept.getFirst().snapshot().point().timeMillis();
    assertTrue(oldestAge >= RETENTION_MILLIS && oldestAge < 2 * RETENTION_MILLIS, kept.toString());
    assertEquals(40, kept.getFirst().end().revision());
    assertFalse(objects.containsKey("log/0000000000000001"));
    assertFalse(objects.containsKey("parts/0000000000000001-00000000"));
  }

  @Test
  void retentionNeverListsTheWholeLog() throws IOException {
    Node leader = new Node(1, "a").leads();
    leader.uploader.tick();
    for (int object = 0; object < 3_000; object++) {
      leader.apply(1);
      assertFalse(leader.uploader.step(false));
    }
    for (int snapshot = 0; snapshot < 2; snapshot++) {
      var _ = leader.uploader.requestSnapshot();
      run(1, leader);
      leader.uploader.step(false);
    }
    Node other = new Node(2, "a");
    BackupRetention.expire(other.backup, 0);
    assertEquals(2, objects.subMap("log/", "log0").size());
    assertEquals(List.of("1:3001-3002", "1:3002-3002"), ranges());
    assertEquals(1_000, other.mostListed);
  }

  @Test
  void retentionKeepsTheSnapshotBeforeOneThatLacksAPart() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(1, leader);
    nowMillis += RETENTION_MILLIS / 2;
    run(1, leader);
    assertEquals(List.of("1:1-2", "1:2-2"), ranges());
    objects.remove("parts/0000000000000002-00000000");
    var _ = leader.uploader.requestSnapshot();
    run(1, leader);
    BackupRetention.expire(leader.backup, 0);
    assertEquals(1, verify().ranges().getFirst().snapshot().sequence());
  }

  @Test
  void retentionKeepsTheOnlySnapshot() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(1, leader);
    leader.failsSnapshots = true;
    nowMillis += 100 * RETENTION_MILLIS;
    run(5, leader);
    assertEquals(List.of("1:1-6"), ranges());
  }

  @Test
  void aClockThatJumpsAheadExpiresNothingAndOneThatJumpsBackDelaysNoSnapshot() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(310, leader);
    leader.clockOffsetMillis = 100 * RETENTION_MILLIS;
    run(100, leader);
    assertEquals(List.of("1:1-410", "1:302-410"), ranges());
    leader.clockOffsetMillis = -100 * RETENTION_MILLIS;
    run(600, leader);
    assertEquals(List.of("1:302-1010", "1:603-1010", "1:904-1010"), ranges());
  }

  @Test
  void anIdleClusterMakesFewRequests() throws IOException {
    Node[] nodes = {new Node(1, "a").leads(), new Node(2, "a"), new Node(3, "a")};
    run(3, nodes);
    idle(60, nodes);
    requests.clear();
    idle(240, nodes);
    // With a read a second by each member and a heartbeat every 5 s, there would be 864.
    assertEquals(Map.of("GET", 42, "LIST", 4, "PUT", 8), requests);
    for (Node node : nodes) {
      assertEquals(State.HEALTHY, node.state());
      assertEquals(1, node.uploader.status().ageSeconds());
    }
  }

  @Test
  void anIdleMemberAloneMakesFewRequests() throws IOException {
    Node member = new Node(1, "a").leads();
    run(3, member);
    idle(60, member);
    requests.clear();
    idle(240, member);
    // With a read a second and a heartbeat every 5 s, there would be 320.
    assertEquals(Map.of("GET", 14, "LIST", 4, "PUT", 8), requests);
  }

  @Test
  void aBusyClusterMakesABoundedNumberOfRequests() throws IOException {
    Node[] nodes = {new Node(1, "a").leads(), new Node(2, "a"), new Node(3, "a")};
    run(60, nodes);
    requests.clear();
    run(60, nodes);
    assertEquals(Map.of("GET", 436, "LIST", 8, "PUT", 60), requests);
  }

  @Test
  void aFollowerWritesTheHeartbeatThatTheLeaderCannot() throws IOException {
    Node leader = new Node(1, "a").leads();
    Node follower = new Node(2, "a");
    run(3, leader, follower);
    idle(20, leader, follower);
    leader.isCutOff = true;
    idle(60, leader, follower);
    assertEquals(State.FAILING, leader.state());
    assertTrue(leader.uploader.status().ageSeconds() > 30);
    assertEquals(State.HEALTHY, follower.state());
    assertTrue(follower.uploader.status().isUploader());
  }

  @Test
  void aStoreThatSaysThatEveryNameIsTakenIsAFailure() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(3, leader);
    leader.refusesWrites = true;
    run(2, leader);
    assertEquals(State.FAILING, leader.state());
    assertTrue(leader.uploader.status().reason().contains("refuses to create log object 4"));
    assertEquals(2, leader.uploader.failures());
  }

  @Test
  void aStoreThatIgnoresTheConditionIsRefused() throws IOException {
    Node leader = new Node(1, "a").leads();
    leader.overwrites = true;
    leader.apply(1);
    IOException refusal = assertThrows(IOException.class, () -> leader.uploader.step(false));
    assertTrue(refusal.getMessage().contains("If-None-Match"));
  }
}
