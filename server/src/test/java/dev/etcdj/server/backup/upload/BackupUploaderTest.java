package dev.etcdj.server.backup.upload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.raft.Role;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupEntry;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.BackupRetention;
import dev.etcdj.server.backup.archive.BackupVerification;
import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.backup.store.ObjectStore;
import dev.etcdj.server.cluster.raftnode.RaftView;
import dev.etcdj.server.durable.snapshot.SnapshotSource;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Guarantees: the log in the backup has no gap while any member has the entries, only one cluster
/// writes a backup, and something can always be restored. Method: uploaders take turns on one
/// thread, with a manual clock and an object store that fails on demand. Each entry is a revision.
class BackupUploaderTest {
  private static final long BUFFER_BYTES = 100_000;
  private static final long RETENTION_MILLIS = 600_000;

  private final ConcurrentNavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
  private final Random random = new Random(1);
  private long nowMillis = 1_000_000;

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
    assertFalse(follower.uploader.isUploader());
    leader.isCutOff = true;
    run(6, leader, follower);
    assertTrue(follower.uploader.isUploader());
    assertEquals(List.of("1:1-9"), ranges());
    leader.isCutOff = false;
    run(2, leader, follower);
    assertTrue(leader.uploader.isUploader());
    assertFalse(follower.uploader.isUploader());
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
    assertTrue(leader.buffer.bytes() <= BUFFER_BYTES);
    assertEquals(100, leader.uploader.ageSeconds());
    leader.isCutOff = false;
    run(2, leader);
    assertEquals(List.of("1:1-3", "1:5104-5105"), ranges());
    assertEquals(0, leader.uploader.ageSeconds());
  }

  @Test
  void aMemberWithLittleMemoryUploadsSmallObjects() throws IOException {
    Node leader = new Node(1, "a".repeat(1_000)).leads();
    leader.snapshotBytes = 200_000;
    run(1, leader);
    leader.apply(50);
    run(1, leader);
    assertEquals(List.of("1:1-52"), ranges());
    // A part has 5,000 bytes, and a log object has twelve entries.
    assertEquals(40, objects.subMap("parts/", "parts0").size());
    assertEquals(1 + 5, objects.subMap("log/", "log0").size());
  }

  @Test
  void aLogThatNoSnapshotLeadsToIsReported() throws IOException {
    Node old = new Node(1, "a").leads();
    run(3, old);
    run(20, new Node(1, "b", TimelineClaim.successor(old.claim.timelineId())).leads());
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
  void aRestoredClusterBeginsATimelineAndTheOldOneStops() throws IOException {
    Node old = new Node(1, "a").leads();
    run(3, old);
    Node restored = new Node(1, "b", TimelineClaim.successor(old.claim.timelineId())).leads();
    run(20, restored);
    run(30, old);
    assertTrue(old.uploader.isRefused());
    assertEquals(List.of("1:1-3", "2:16-20"), ranges());
  }

  @Test
  void aRestoredClusterNeverTakesTheBackupOfOneThatLives() throws IOException {
    Node old = new Node(1, "a").leads();
    run(3, old);
    Node copy = new Node(1, "b", TimelineClaim.successor(old.claim.timelineId())).leads();
    run(3, old, copy);
    run(60, copy);
    assertEquals(TimelineClaim.NONE, copy.claim);
    assertEquals(List.of("1:1-6"), ranges());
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
  void aClusterThatHasLostEntriesBeginsATimeline() throws IOException {
    Node old = new Node(1, "a").leads();
    run(50, old);
    run(20, new Node(1, "b", old.claim).leads());
    assertEquals(List.of("1:1-50", "2:16-20"), ranges());
  }

  @Test
  void aDamagedLastObjectIsFollowedByASnapshot() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(3, leader);
    objects.get("log/0000000000000003")[20] ^= 1;
    Node restarted = new Node(1, "a", leader.claim).leads();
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
    for (int object = 0; object < 3_000; object++) {
      leader.apply(1);
      assertFalse(leader.uploader.step(false));
    }
    nowMillis += RETENTION_MILLIS - 2_000;
    run(1, leader);
    Node other = new Node(2, "a");
    BackupRetention.expire(other.backup, nowMillis);
    assertEquals(1, objects.subMap("log/", "log0").size());
    assertEquals(List.of("1:3001-3001"), ranges());
    assertEquals(2_000, other.mostListed);
  }

  @Test
  void retentionKeepsTheSnapshotBeforeOneThatLacksAPart() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(1, leader);
    nowMillis += RETENTION_MILLIS / 2;
    run(1, leader);
    assertEquals(List.of("1:1-2", "1:2-2"), ranges());
    objects.remove("parts/0000000000000002-00000000");
    BackupRetention.expire(leader.backup, nowMillis);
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
  void aStoreThatIgnoresTheConditionIsRefused() throws IOException {
    Node leader = new Node(1, "a").leads();
    leader.overwrites = true;
    leader.apply(1);
    IOException refusal = assertThrows(IOException.class, () -> leader.uploader.step(false));
    assertTrue(refusal.getMessage().contains("If-None-Match"));
  }

  /// Each second every node applies an entry and takes its step.
  private void run(int seconds, Node... nodes) {
    for (int second = 0; second < seconds; second++) {
      nowMillis += 1_000;
      Arrays.stream(nodes).forEach(node -> node.apply(1));
      for (Node node : nodes) {
        try {
          while (node.uploader.step(false)) {}
        } catch (IOException e) {
          assertTrue(node.isCutOff || node.losesResponses, e.toString());
        }
      }
    }
  }

  private BackupVerification verify() throws IOException {
    return BackupVerification.of(new Node(9, "").backup, (_, _, _) -> {});
  }

  private BackupPoint newest() throws IOException {
    return new Node(9, "").backup.newest().orElseThrow();
  }

  /// Each is `timeline:from-to`.
  private List<String> ranges() throws IOException {
    BackupVerification found = verify();
    assertEquals(List.of(), found.problems());
    assertEquals(found.ranges().getLast().end(), newest());
    return found.ranges().stream()
        .map(
            range ->
                "%d:%d-%d"
                    .formatted(
                        range.end().timeline(),
                        range.snapshot().point().revision(),
                        range.end().revision()))
        .toList();
  }

  /// A member, and its connection to the object store.
  private final class Node implements BackupSource, ObjectStore {
    final long id;
    final BackupBuffer buffer = new BackupBuffer(BUFFER_BYTES);
    final Backup backup = new Backup(this, null);
    final BackupUploader uploader;
    TimelineClaim claim;
    String history;
    long applied;
    int snapshotBytes = 1;
    int mostListed;
    boolean isLeader;
    boolean isCutOff;
    boolean losesResponses;
    boolean failsSnapshots;
    boolean overwrites;

    Node(long id, String history) throws IOException {
      this(id, history, TimelineClaim.NONE);
    }

    /// @param history nodes with the same one apply the same entries
    Node(long id, String history, TimelineClaim claim) throws IOException {
      this.id = id;
      this.history = history;
      this.claim = claim;
      var seams =
          new BackupUploader.Seams(
              () -> nowMillis * 1_000_000, () -> Instant.ofEpochMilli(nowMillis), random::nextLong);
      long retention = TimeUnit.MILLISECONDS.toNanos(RETENTION_MILLIS);
      var snapshots =
          new BackupSnapshots(
              backup, this, retention, buffer.partBytes(), Runnable::run, seams.nanoClock());
      this.uploader = new BackupUploader(backup, this, buffer, snapshots, claim, seams);
    }

    Node leads() {
      isLeader = true;
      return this;
    }

    void apply(int entries) {
      for (int i = 0; i < entries; i++) {
        Bytes data = Bytes.wrap((history + ++applied).getBytes(StandardCharsets.UTF_8));
        buffer.add(
            new BackupEntry(new Entry(1, applied, EntryType.NORMAL, data), applied, nowMillis));
      }
    }

    @Override
    public RaftView view() {
      return new RaftView(
          id, isLeader ? id : 99, isLeader ? Role.LEADER : Role.FOLLOWER, 1, applied, 1);
    }

    @Override
    public long revision() {
      return applied;
    }

    @Override
    public boolean isCorrupt() {
      return false;
    }

    @Override
    public boolean endsBefore(long index) {
      return applied < index;
    }

    @Override
    public long storeBytes() {
      return 0;
    }

    @Override
    public long minLeaseSeconds() {
      return 2;
    }

    @Override
    public Taken snapshot() throws IOException {
      if (failsSnapshots) {
        throw new IOException("no snapshot");
      }
      ConfState members = new ConfState(List.of(id), List.of(), List.of(), List.of(), false);
      Snapshot metadata = new Snapshot(applied, 1, members, Bytes.EMPTY);
      return new Taken(new Noise(metadata, snapshotBytes), applied, nowMillis);
    }

    @Override
    public void save(TimelineClaim saved) {
      claim = saved;
    }

    @Override
    public boolean create(String name, byte[] contents) throws IOException {
      boolean created = reach().putIfAbsent(name, contents) == null;
      if (losesResponses) {
        throw new IOException("timeout");
      }
      return created || overwrites;
    }

    @Override
    public void put(String name, byte[] contents) throws IOException {
      reach().put(name, contents);
    }

    @Override
    public byte @Nullable [] get(String name, int maxBytes) throws IOException {
      byte[] all = reach().get(name);
      return all == null ? null : Arrays.copyOf(all, Math.min(all.length, maxBytes));
    }

    @Override
    public List<String> list(String folder, String after, int limit) throws IOException {
      List<String> names =
          reach().subMap(folder + "/" + after, false, folder + "0", false).keySet().stream()
              .map(name -> name.substring(folder.length() + 1))
              .limit(limit)
              .toList();
      mostListed = Math.max(mostListed, names.size());
      return names;
    }

    @Override
    public void delete(String name) throws IOException {
      reach().remove(name);
    }

    private ConcurrentNavigableMap<String, byte[]> reach() throws IOException {
      if (isCutOff) {
        throw new IOException("connection refused");
      }
      return objects;
    }

    @Override
    public void close() {}
  }

  private record Noise(Snapshot metadata, long bytes) implements SnapshotSource {
    @Override
    public void writeTo(OutputStream out) throws IOException {
      byte[] all = new byte[(int) bytes];
      new Random(1).nextBytes(all);
      out.write(all);
    }

    @Override
    public void close() {}
  }
}
