package dev.etcdj.server.backup.upload;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.backup.archive.TakeOver;
import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.backup.upload.BackupHealth.State;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.Fence;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.MemoryFileStore;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a take-over, and so each new timeline, fences the clusters that it replaces, and no
/// other.
class TakeOverCheckTest extends BackupWorld {
  private static final long FIRST = 2_000_000_000L;
  private static final long SECOND = 4_000_000_000L;
  private static final DataDir DIR = new DataDir(Path.of("/data"));

  private final Map<Node, Fence> fences = new HashMap<>();
  private final FileStore oldDisk = new MemoryFileStore();
  private CompletableFuture<Void> checked;
  private Node old;

  @BeforeEach
  void runTheOldCluster() throws Exception {
    old = obeying(new Node(1, "old").leads(), oldDisk);
    run(3, old);
  }

  @Test
  void aReturningMemberIsFencedBeforeItServesOrUploads() throws Exception {
    var _ = restore(FIRST);
    int count = objects.size();
    old = obeying(old.restarted(1), oldDisk);
    run(1, old);
    assertTrue(isFenced(old));
    assertFalse(checked.isDone());
    assertEquals(count, objects.size());
  }

  @Test
  void aRunningClusterIsFencedAndTheRestoredOneGetsTheBackup() throws Exception {
    Node restored = restore(FIRST);
    run(25, old, restored);
    assertTrue(isFenced(old));
    assertFalse(isFenced(restored));
    assertEquals(State.HEALTHY, restored.state());
  }

  @Test
  void aRecoveredQuorumFencesTheRestOfItsCluster() throws Exception {
    Node survivor = obeying(old.restarted(3), new MemoryFileStore());
    survivor.bump = FIRST;
    run(1, survivor);
    assertEquals(2, newest().timeline());
    run(25, old, survivor);
    assertTrue(isFenced(old));
    assertFalse(isFenced(survivor));
  }

  @ParameterizedTest
  @ValueSource(longs = {0, FIRST})
  void aClaimFencesTheOwnerWhateverTheRevisions(long bump) throws Exception {
    run(30, old);
    Node other = obeying(old.successor("other"), new MemoryFileStore());
    other.bump = bump;
    run(2, other);
    run(25, old, other);
    assertTrue(isFenced(old));
    assertFalse(isFenced(other));
    assertEquals(State.HEALTHY, other.state());
  }

  @Test
  void aClaimByAMemberThatDoesNotRecognizeItsOwnBackupFencesNobody() throws Exception {
    Node joined = obeying(old.successor("old"), new MemoryFileStore());
    joined.applied = old.applied;
    joined.knowsWriters = true;
    run(25, joined, old);
    assertFalse(isFenced(old) || isFenced(joined));
    assertEquals(State.HEALTHY, old.state());
  }

  @Test
  void aSilentStoreProvesNothingAndIsAskedAgainAtTheNextStep() throws Exception {
    var _ = restore(FIRST);
    old = obeying(old.restarted(1), oldDisk);
    old.isCutOff = true;
    run(25, old);
    assertTrue(checked.isDone());
    assertFalse(isFenced(old));
    old.isCutOff = false;
    run(1, old);
    assertTrue(isFenced(old));
  }

  @Test
  void aRecordThatIsDamagedOrHasANewerFormatProvesNothing() throws Exception {
    var _ = restore(FIRST);
    String line = new String(objects.get("takeovers/latest"), US_ASCII);
    for (String other : new String[] {line.strip(), "2" + line.substring(1)}) {
      objects.put("takeovers/latest", other.getBytes(US_ASCII));
      run(11, old);
      assertFalse(isFenced(old));
    }
  }

  @Test
  void aSecondTakeOverFencesBothEarlierClusters() throws Exception {
    Node first = restore(FIRST);
    run(12, first);
    Node second = restore(SECOND);
    run(25, old, first, second);
    assertTrue(isFenced(old) && isFenced(first));
    assertFalse(isFenced(second));
    assertEquals(State.HEALTHY, second.state());
  }

  @Test
  void aClusterThatIsReplacedBeforeItsFirstUploadBeginsNoTimeline() throws Exception {
    Node first = restore(FIRST);
    first.hasLeader = false;
    run(2, first);
    first.hasLeader = true;
    Node second = restore(SECOND);
    run(12, first, second);
    assertTrue(isFenced(first));
    assertEquals(State.HEALTHY, second.state());
  }

  @Test
  void laterClustersAtTheSameUrlAreNotFenced() throws Exception {
    var _ = restore(FIRST);
    Node empty = obeying(new Node(1, "empty").leads(), new MemoryFileStore());
    var claim = empty.uploader.requestClaim();
    run(60, empty);
    assertEquals(CompletableFuture.State.SUCCESS, claim.state());
    assertFalse(isFenced(empty));
  }

  @Test
  void theOldDataIsNotFencedAfterALaterRecovery() throws Exception {
    var _ = restore(FIRST);
    old.bump = SECOND;
    run(25, old);
    assertFalse(isFenced(old));
  }

  @Test
  void aLiftedMarkRevokesItsTakeOverForAllMembersButNotTheNextOne() throws Exception {
    Node peer = obeying(old.restarted(1), new MemoryFileStore());
    var _ = restore(FIRST);
    run(11, old);
    assertTrue(fences.get(old).save());
    assertEquals(Fence.Kind.REPLACED, Fence.lift(oldDisk, DIR));

    old = obeying(old.restarted(1), oldDisk);
    run(25, old);
    idle(1, peer);
    assertFalse(isFenced(old) || isFenced(peer));

    var _ = restore(SECOND);
    run(11, old);
    assertTrue(isFenced(old));
  }

  /// Returns the member of a cluster whose ID and first revision are `revision`.
  private Node restore(long revision) throws Exception {
    TimelineClaim claim = TakeOver.record(reader(), revision, revision);
    Node restored = new Node(1, "restored" + revision, claim).leads();
    restored.bump = revision;
    restored.clusterId = revision;
    return obeying(restored, new MemoryFileStore());
  }

  private Node obeying(Node node, FileStore disk) throws Exception {
    fences.put(node, Fence.open(disk, DIR, false));
    checked = node.uploader.obeyTakeOvers(fences.get(node));
    return node;
  }

  private boolean isFenced(Node node) {
    return fences.get(node).isRaised();
  }
}
