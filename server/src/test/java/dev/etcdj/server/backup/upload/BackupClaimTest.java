package dev.etcdj.server.backup.upload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.BackupRevisions;
import dev.etcdj.server.backup.archive.CopyIds;
import dev.etcdj.server.backup.archive.FoundingRestore;
import dev.etcdj.server.backup.archive.LogHeader;
import dev.etcdj.server.backup.archive.PartUpload;
import dev.etcdj.server.backup.archive.RestoreTarget;
import dev.etcdj.server.backup.archive.TakeOver;
import dev.etcdj.server.backup.upload.BackupHealth.State;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.RecoveryRevision;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantees: a cluster gets back into its own backup, takes another's only after a recovery or a
/// claim, and no recovery uses a revision again.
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
  void aClaimIsNotAdvisedAndFailsWhileTheOwnerLivesEvenIfItIsIdle() throws IOException {
    Node owner = new Node(1, "a").leads();
    run(3, owner);
    idle(6, owner);
    Node other = new Node(1, "b").leads();
    other.apply(1);
    for (int second = 0; second < 100; second++) {
      idle(1, owner, other);
      assertFalse(other.uploader.status().remedy().contains("claim"));
    }
    CompletableFuture<Void> claim = other.uploader.requestClaim();
    idle(2, owner, other);
    assertTrue(claim.exceptionNow().getMessage().endsWith("a --backup-url of its own"));
    assertEquals(List.of("1:1-3"), ranges());
  }

  @Test
  void aFailedSnapshotDeletesNoEqualPartOfAnotherMember() throws IOException {
    try (PartUpload other = reader().uploadParts(1, 16)) {
      other.write(new byte[16]);
      other.finish();
    }
    try (PartUpload failed = reader().uploadParts(1, 16)) {
      failed.write(new byte[160]);
    }
    assertEquals(
        Set.of("parts/0000000000000001-00000000"), objects.subMap("parts/", "parts0").keySet());
  }

  @Test
  void aCopyThatRecoversItsQuorumRecordsNoRevision() throws IOException {
    run(3, new Node(1, "a").leads());
    InstantSource clock = InstantSource.fixed(Instant.ofEpochMilli(nowMillis));
    long copy = CopyIds.mark(new InitialCluster(1, 7, List.of())).clusterId();

    assertTrue(BackupRevisions.raise(reader(), 3, copy, clock) > 3);
    assertEquals(3, BackupRevisions.highest(reader()));
    long original = BackupRevisions.raise(reader(), 3, 7, clock);
    assertEquals(original, BackupRevisions.highest(reader()));
  }

  @Test
  void aCopyWritesNothingToTheBackupOfASilentOriginalEvenIfItIsToldToClaim() throws IOException {
    run(3, new Node(1, "a").leads());
    Node copy = new Node(1, "b").leads();
    copy.clusterId = CopyIds.mark(new InitialCluster(1, 7, List.of())).clusterId();
    copy.bump = RecoveryRevision.BUMP;
    requests.clear();
    run(100, copy);
    CompletableFuture<Void> claim = copy.uploader.requestClaim();
    run(3, copy);
    assertTrue(claim.exceptionNow().getMessage().contains("this cluster is a copy"));
    assertEquals(Set.of("GET", "LIST"), requests.keySet());

    objects = new TreeMap<>();
    copy = copy.restarted(1);
    run(3, copy);
    assertEquals(State.HEALTHY, copy.state());
  }

  @Test
  void aClusterThatNeverHadAKeyDoesNotKeepTheNextOneOut() throws IOException {
    run(1, new Node(1, "a").leads());
    Node next = new Node(1, "b").leads();
    run(20, next);
    assertEquals(State.HEALTHY, next.state());
  }

  @Test
  void aClusterFromASnapshotFileNeedsAClaim() throws IOException {
    run(3, new Node(1, "a").leads());
    Node restored = new Node(1, "b").leads();
    restored.bump = 2 * RecoveryRevision.BUMP;
    run(60, restored);
    assertEquals(State.REFUSED, restored.state());
    assertEquals(List.of("1:1-3"), ranges());
  }

  @Test
  void aForkWithoutARecoveryDoesNotReplaceTheOtherSideWhenThatIsSilent() throws IOException {
    Node one = new Node(1, "a").leads();
    run(3, one);
    Node fork = one.restarted(3);
    fork.history = "b";
    run(3, one);
    run(100, fork);
    assertEquals(State.REFUSED, fork.state());
    assertEquals(List.of("1:1-6"), ranges());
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
  void aFounderLeavesABackupAloneThatWasJustWritten() throws IOException {
    Node old = new Node(1, "a").leads();
    run(3, old);
    for (int second = 0; second < 70; second++) {
      idle(1, old);
      assertThrows(IOException.class, () -> FoundingRestore.plan(reader(), nowMillis));
    }
    assertTrue(FoundingRestore.plan(reader(), nowMillis + 40_000).isPresent());
  }

  @Test
  void aListingThatLacksTheLastObjectsDoesNotEndARestore() throws IOException {
    run(9, new Node(1, "a").leads());
    unlistedFrom = log(4);
    assertEquals(9, restoreNewest());
  }

  @Test
  void aClusterWhoseRevisionWasRaisedBeginsATimelineAlthoughItsEntriesJoinOn() throws IOException {
    Node member = new Node(1, "a").leads();
    run(3, member);
    member = member.restarted(3);
    member.bump = 1_000_000_000;
    run(20, member);
    assertEquals(List.of("1:1-3", "2:1000000004-1000000023"), ranges());
  }

  @Test
  void aHeaderThatUnderstatesItsRevisionIsNotTakenForARecovery() throws IOException {
    Node member = new Node(1, "a").leads();
    member.bump = RecoveryRevision.BUMP;
    run(3, member);
    LogHeader last = reader().newestHeader();
    BackupPoint low = new BackupPoint(1, 3, last.end().revision() - 100_000, nowMillis);
    reader()
        .append(
            new LogHeader(4, last.timelineId(), 2, 2, 4, low, 0, last.fingerprint()), List.of());
    run(5, member);
    assertEquals(1, newest().timeline());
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
    var _ = TakeOver.record(reader(), first.newRevision(), 1);
    FoundingRestore.Plan second = FoundingRestore.plan(reader(), 0).orElseThrow();
    assertEquals(first.target(), second.target());
    assertEquals(3 + 2 * RecoveryRevision.BUMP, second.newRevision());
  }

  @Test
  void aRestoredMemberRecordsItsRevisionAndThatOfTheTimelineBefore() throws IOException {
    Node old = new Node(1, "a").leads();
    run(50, old);
    Node lower = old.successor("b");
    lower.knowsWriters = true;
    run(20, lower);
    assertEquals(50, BackupRevisions.highest(reader()));
    Node raised = lower.successor("c");
    raised.bump = 5_000;
    raised.knowsWriters = true;
    raised.failsSnapshots = true;
    run(2, raised);
    objects.subMap("log/", "log0").clear();
    assertEquals(5_002, BackupRevisions.highest(reader()));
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
