package dev.etcdj.server.backup.upload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.backup.archive.BackupRevisions;
import dev.etcdj.server.backup.archive.FoundingRestore;
import dev.etcdj.server.backup.archive.RestoreTarget;
import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.backup.upload.BackupHealth.State;
import dev.etcdj.server.durable.RecoveryRevision;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantees: a cluster gets back into its own backup, takes another's only when that one has
/// stopped, and no recovery uses a revision again.
class BackupClaimTest extends BackupWorld {
  @Test
  void aClusterContinuesItsBackupWhenAMistypedUrlIsRolledBack() throws IOException {
    Node member = new Node(1, "a").leads();
    run(3, member);
    NavigableMap<String, byte[]> right = objects;
    objects = new TreeMap<>();
    member = member.restarted(1);
    run(20, member);
    objects = right;
    member = member.restarted(1);
    run(8, member);
    assertEquals(List.of("1:1-3", "1:30-31"), ranges());
  }

  @Test
  void aNewMemberThatLeadsRightAfterItsSnapshotDoesNotCallTheBackupForeign() throws IOException {
    Node old = new Node(1, "a").leads();
    run(3, old);
    Node joined = new Node(2, "a").leads();
    joined.applied = old.applied;
    old.isLeader = false;
    for (int second = 0; second < 3; second++) {
      run(1, joined, old);
      assertFalse(joined.uploader.isRefused());
    }
    assertEquals(State.HEALTHY, joined.state());
    assertEquals(List.of("1:1-6"), ranges());
  }

  @Test
  void aNewMemberThatNeedsOneSnapshotAfterAnotherDoesNotCallTheBackupForeign() throws IOException {
    Node old = new Node(1, "a").leads();
    Node joined = new Node(2, "a");
    for (int snapshot = 0; snapshot < 8; snapshot++) {
      run(3, old);
      joined.applied = old.applied;
      run(1, joined, old);
      assertFalse(joined.uploader.isRefused());
    }
    run(3, old, joined);
    assertEquals(State.HEALTHY, joined.state());
  }

  @Test
  void timeWithoutALeaderDoesNotMakeANewMemberCallTheBackupForeign() throws IOException {
    Node old = new Node(1, "a").leads();
    run(3, old);
    Node joined = new Node(2, "a");
    joined.applied = old.applied;
    run(1, joined);
    joined.hasLeader = false;
    idle(20, joined);
    joined.hasLeader = true;
    idle(1, joined);
    assertFalse(joined.uploader.isRefused());
    old.apply(1);
    run(3, old, joined);
    assertEquals(State.HEALTHY, joined.state());
  }

  @Test
  void anUploadThatAShutdownEndsIsNoFailureOfTheStore() throws IOException {
    Node node = new Node(1, "a").leads();
    run(3, node);
    node.apply(1);
    node.backup.abort();
    assertThrows(InterruptedIOException.class, () -> node.uploader.step(true));
    assertEquals(0, node.uploader.failures());
  }

  @Test
  void aLeaderThatLacksTheEntriesOfAnotherClustersBackupIsRefusedLater() throws IOException {
    run(3, new Node(1, "a").leads());
    Node other = new Node(1, "b").leads();
    other.applied = 3;
    run(12, other);
    assertTrue(other.uploader.isRefused());
    assertEquals(List.of("1:1-3"), ranges());
  }

  @Test
  void membersThatClaimASilentBackupAtOnceBeginOneTimeline() throws IOException {
    run(3, new Node(1, "a").leads());
    Node leader = new Node(1, "b").leads();
    Node follower = new Node(2, "b");
    run(60, leader, follower);
    assertEquals(State.REFUSED, follower.state());
    assertTrue(leader.uploader.status().remedy().contains("`etcdctl-j backup claim`"));

    CompletableFuture<Void> first = follower.uploader.requestClaim();
    CompletableFuture<Void> second = leader.uploader.requestClaim();
    run(3, follower, leader);
    first.resultNow();
    second.resultNow();
    assertEquals(List.of("1:1-3", "2:61-63"), ranges());
  }

  @Test
  void aClaimFailsWhileTheOwnerLivesEvenIfItIsIdle() throws IOException {
    Node owner = new Node(1, "a").leads();
    run(3, owner);
    idle(6, owner);
    Node other = new Node(1, "b").leads();
    other.apply(1);
    other.clockOffsetMillis = 86_400_000;
    CompletableFuture<Void> claim = other.uploader.requestClaim();
    idle(25, owner, other);
    assertFalse(claim.isDone());
    idle(10, owner, other);
    assertTrue(claim.exceptionNow().getMessage().endsWith("a --backup-url of its own"));
    idle(100, other);
    assertEquals(List.of("1:1-3"), ranges());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 6, 7, 20})
  void aRestoredCopyLeavesTheBackupOfARunningClusterAlone(int idleSeconds) throws IOException {
    Node old = new Node(1, "a").leads();
    run(3, old);
    idle(idleSeconds, old);
    Node copy =
        new Node(1, "b", TimelineClaim.restored(old.claims.getFirst().timelineId())).leads();
    copy.apply(1);
    copy.clockOffsetMillis = 86_400_000;
    idle(60, old, copy);
    assertEquals(State.HEALTHY, old.state());
    assertEquals(State.REFUSED, copy.state());
    idle(100, copy);
    assertEquals(List.of("1:1-3"), ranges());
  }

  @Test
  void aRestoreOfAnIdleClusterThatHasStoppedIsBackedUpWithinSeconds() throws IOException {
    Node old = new Node(1, "a").leads();
    run(3, old);
    idle(7, old);
    Node restored =
        new Node(1, "b", TimelineClaim.restored(old.claims.getFirst().timelineId())).leads();
    run(8, restored);
    assertEquals(State.HEALTHY, restored.state());
    run(60, old, restored);
    assertEquals(State.REFUSED, old.state());
  }

  @Test
  void aClusterFromASnapshotFileIsPromisedNoTakeover() throws IOException {
    run(3, new Node(1, "a").leads());
    Node restored = new Node(1, "b").leads();
    restored.bump = 2 * RecoveryRevision.BUMP;
    run(5, restored);
    assertEquals(State.WAITING, restored.state());
    assertFalse(restored.uploader.status().remedy().contains("takes over"));
    run(40, restored);
    assertEquals(State.REFUSED, restored.state());
  }

  @Test
  void aRestoredClusterThatHasUsedAnotherBackupLeavesItsOriginalAlone() throws IOException {
    Node old = new Node(1, "a").leads();
    run(3, old);
    NavigableMap<String, byte[]> original = objects;
    objects = new TreeMap<>();
    Node copy =
        new Node(1, "b", TimelineClaim.restored(old.claims.getFirst().timelineId())).leads();
    run(3, copy);
    objects = original;
    run(60, old, copy.restarted(1));
    assertEquals(List.of("1:1-63"), ranges());
  }

  @Test
  void aMemberThatGivesWayUploadsNothingUntilItsClusterPrevails() throws IOException {
    Node member = new Node(1, "a").leads();
    AtomicBoolean isUnopposed = new AtomicBoolean(true);
    member.uploader.onlyWhile(isUnopposed::get);
    run(3, member);
    isUnopposed.set(false);
    requests.clear();
    run(40, member);
    assertFalse(member.uploader.step(true));
    assertEquals(Map.of(), requests);
    assertEquals(State.WAITING, member.state());
    isUnopposed.set(true);
    run(1, member);
    assertEquals(List.of("1:1-44"), ranges());
  }

  @Test
  void aMemberThatJoinsARecoveredOneWaitsWithIt() throws IOException {
    Node old = new Node(1, "a").leads();
    run(3, old);
    idle(6, old);
    Node founder = old.successor("b");
    Node joined = new Node(2, "b");
    founder.bump = RecoveryRevision.BUMP;
    joined.bump = RecoveryRevision.BUMP;
    run(30, founder, joined);
    assertEquals(founder.uploader.status().reason(), joined.uploader.status().reason());
    run(15, founder, joined);
    assertEquals(State.HEALTHY, joined.state());
  }

  @Test
  void aMemberWithoutALeaderNamesThatCause() throws IOException {
    Node member = new Node(1, "a");
    member.hasLeader = false;
    idle(3, member);
    assertEquals("this member has no leader", member.uploader.status().reason());
  }

  @Test
  void onlyAClustersOwnBackupCountsAsHavingMore() throws IOException {
    Node owner = new Node(1, "a").leads();
    run(30, owner);
    Node other = new Node(1, "b").leads();
    run(3, other);
    assertEquals(30, BackupRevisions.newestOwn(reader(), owner.claims));
    assertEquals(0, BackupRevisions.newestOwn(reader(), other.claims));
  }

  @Test
  void aRestoredClusterWhoseClockIsBehindStillBeginsItsTimeline() throws IOException {
    Node old = new Node(1, "a").leads();
    run(3, old);
    Node restored = old.successor("b");
    restored.clockOffsetMillis = -86_400_000;
    run(20, restored);
    assertEquals(List.of("1:1-3", "2:17-20"), ranges());
  }

  @Test
  void aClusterWhoseRevisionWasRaisedBeginsATimelineAlthoughItsEntriesJoinOn() throws IOException {
    Node member = new Node(1, "a").leads();
    run(3, member);
    member = member.restarted(3);
    member.bump = 1_000_000_000;
    run(20, member);
    assertEquals(List.of("1:1-3", "2:1000000020-1000000023"), ranges());
  }

  @Test
  void aRevisionIsRestoredFromTheNewestTimelineThatHasIt() throws IOException {
    Node old = new Node(1, "a").leads();
    run(50, old);
    run(20, old.successor("b"));
    RestoreTarget.Unit unit = RestoreTarget.Unit.REVISION;
    assertEquals(2, restore(new RestoreTarget(unit, 19, 0)).point().timeline());
    assertEquals(1, restore(new RestoreTarget(unit, 40, 0)).point().timeline());
    String text =
        assertThrows(IOException.class, () -> restore(new RestoreTarget(unit, 40, 2))).getMessage();
    assertTrue(text.endsWith("that revision is in --timeline 1"), text);
  }

  @Test
  void aSecondRestoreGoesAboveAFirstThatNeverUploaded() throws IOException {
    run(3, new Node(1, "a").leads());
    FoundingRestore.Plan first = FoundingRestore.plan(reader(), 0).orElseThrow();
    assertEquals(3 + RecoveryRevision.BUMP, first.newRevision());
    first.reserve(reader());
    FoundingRestore.Plan second = FoundingRestore.plan(reader(), 0).orElseThrow();
    assertEquals(first.target(), second.target());
    assertEquals(3 + 2 * RecoveryRevision.BUMP, second.newRevision());
  }

  @Test
  void aRestoredMemberRecordsItsRevisionAndThatOfTheTimelineBefore() throws IOException {
    Node old = new Node(1, "a").leads();
    run(50, old);
    Node lower = old.successor("b");
    run(20, lower);
    assertEquals(50, BackupRevisions.highest(reader()));
    Node raised = lower.successor("c");
    raised.bump = 5_000;
    run(1, raised);
    assertEquals(State.WAITING, raised.state());
    assertEquals(5_001, BackupRevisions.highest(reader()));
  }

  /// Both backups have the same key, and the same names, indexes and snapshot bytes.
  @ParameterizedTest
  @ValueSource(strings = {"log/0000000000000003", "log/0000000000000005", "parts/", "s", "entries"})
  void anEncryptedObjectOfAnotherBackupIsNotRestored(String prefix, @TempDir Path folder)
      throws IOException {
    keyFile = Files.writeString(folder.resolve("key"), "1".repeat(64));
    run(5, new Node(1, "b").leads());
    NavigableMap<String, byte[]> other = objects;
    objects = new TreeMap<>();
    run(5, new Node(1, "a").leads());
    assertEquals(5, restoreNewest());

    if (prefix.equals("entries")) {
      objects.put(log(3), splice(objects.get(log(3)), other.get(log(3))));
    } else {
      objects.putAll(other.subMap(prefix, prefix + "~"));
    }
    String text = assertThrows(IOException.class, this::restoreNewest).getMessage();
    assertTrue(text.contains("belong"), text);
    assertFalse(verify().isNewestRestorable());
  }

  /// Returns the first section of one object with the second section of another.
  private static byte[] splice(byte[] one, byte[] other) {
    int first = 18 + ByteBuffer.wrap(one).getInt(10);
    int second = 18 + ByteBuffer.wrap(other).getInt(10);
    return ByteBuffer.allocate(first + other.length - second)
        .put(one, 0, first)
        .put(other, second, other.length - second)
        .array();
  }

  @Test
  void aNewMemberThatStaysBehindTheBackupDoesNotCallItForeign() throws IOException {
    Node old = new Node(1, "a").leads();
    run(10, old);
    Node joined = new Node(2, "a");
    joined.applied = old.applied - 5;
    joined.uploader.tick();
    joined.caughtUp = new CompletableFuture<>();
    for (int second = 0; second < 20; second++) {
      run(1, old, joined);
      assertFalse(joined.uploader.isRefused());
    }
    joined.apply(5);
    joined.caughtUp.complete(null);
    run(3, old, joined);
    assertEquals(State.HEALTHY, joined.state());
  }
}
