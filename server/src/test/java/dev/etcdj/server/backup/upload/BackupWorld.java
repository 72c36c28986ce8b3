package dev.etcdj.server.backup.upload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.snapshot.SnapshotSource;
import dev.etcdj.raft.Role;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupEntry;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.BackupVerification;
import dev.etcdj.server.backup.archive.RestorePlan;
import dev.etcdj.server.backup.archive.RestoreTarget;
import dev.etcdj.server.backup.archive.SnapshotManifest;
import dev.etcdj.server.backup.archive.StateHash;
import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.backup.store.ObjectStore;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Uploaders that take turns on one thread, with manual clocks and an object store that fails on
/// demand. Each entry is a revision.
abstract class BackupWorld {
  static final long MEMORY_BYTES = 400_000;
  static final long RETENTION_MILLIS = 600_000;

  NavigableMap<String, byte[]> objects = new TreeMap<>();

  /// The number of requests by kind.
  final Map<String, Integer> requests = new TreeMap<>();

  /// The monotonic clock. A node's wall clock is this plus its offset.
  long nowMillis = 1_000_000_000;

  /// Listings of the log omit this object and all later ones.
  String unlistedFrom = "log0";

  /// For the nodes that are made from now on.
  @Nullable Path keyFile;

  private final Random random = new Random(1);

  /// Each second every node applies an entry and takes its step.
  void run(int seconds, Node... nodes) {
    pass(seconds, 1, nodes);
  }

  void idle(int seconds, Node... nodes) {
    pass(seconds, 0, nodes);
  }

  private void pass(int seconds, int entries, Node... nodes) {
    for (int second = 0; second < seconds; second++) {
      nowMillis += 1_000;
      for (Node node : nodes) {
        node.uploader.tick();
        node.apply(entries);
      }
      for (Node node : nodes) {
        try {
          while (node.uploader.step(false)) {}
        } catch (IOException e) {
          assertTrue(node.isCutOff || node.losesResponses || node.refusesWrites, e.toString());
        }
      }
    }
  }

  Backup reader() throws IOException {
    return new Node(9, "").backup;
  }

  BackupVerification verify() throws IOException {
    return BackupVerification.of(reader(), (_, _, _) -> {});
  }

  BackupPoint newest() throws IOException {
    return reader().newest().orElseThrow();
  }

  /// Each is `timeline:from-to`.
  List<String> ranges() throws IOException {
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

  long restoreNewest() throws IOException {
    return restore(RestoreTarget.at(newest())).point().revision();
  }

  long restoreTime(long millis) throws IOException {
    return restore(new RestoreTarget(RestoreTarget.Unit.TIME_MILLIS, millis, 0)).point().revision();
  }

  RestorePlan.Restored restore(RestoreTarget target) throws IOException {
    return new RestorePlan(reader(), target)
        .run(
            new RestorePlan.Sink() {
              private long revision;

              @Override
              public OutputStream download(SnapshotManifest snapshot) {
                return OutputStream.nullOutputStream();
              }

              @Override
              public void load(SnapshotManifest snapshot) {
                revision = snapshot.point().revision();
              }

              @Override
              public long apply(BackupEntry entry) {
                return ++revision;
              }
            });
  }

  static String log(long sequence) {
    return "log/%016d".formatted(sequence);
  }

  /// A member, and its connection to the object store.
  final class Node implements BackupSource, ObjectStore {
    final long id;
    final Backup backup = new Backup(this, keyFile, Runnable::run);
    final BackupUploader uploader;
    List<TimelineClaim> claims;
    String history;
    long applied;
    long bump;
    long clusterId;
    boolean knowsWriters;
    long clockOffsetMillis;
    int snapshotBytes = 1;
    int mostListed;
    boolean isLeader;
    boolean hasLeader = true;
    CompletableFuture<Void> caughtUp = CompletableFuture.completedFuture(null);
    boolean isCutOff;
    boolean losesResponses;
    boolean refusesWrites;
    boolean failsSnapshots;
    boolean overwrites;

    /// @param history nodes with the same one apply the same entries
    Node(long id, String history, TimelineClaim... claims) throws IOException {
      this.id = id;
      this.history = history;
      this.clusterId = history.hashCode();
      this.claims = List.of(claims);
      var seams =
          new BackupUploader.Seams(
              () -> nowMillis * 1_000_000,
              () -> Instant.ofEpochMilli(wallMillis()),
              random::nextLong,
              Runnable::run);
      long retention = TimeUnit.MILLISECONDS.toNanos(RETENTION_MILLIS);
      this.uploader = new BackupUploader(backup, this, MEMORY_BYTES, retention, seams);
    }

    Node leads() {
      isLeader = true;
      return this;
    }

    /// Returns this member after a restart, with its last `walEntries` entries.
    Node restarted(int walEntries) throws IOException {
      Node next = new Node(id, history, claims.toArray(TimelineClaim[]::new));
      next.isLeader = isLeader;
      next.applied = applied;
      next.clusterId = clusterId;
      next.clockOffsetMillis = clockOffsetMillis;
      for (long index = applied - walEntries + 1; index <= applied; index++) {
        next.uploader.recovered(entry(index), index == applied ? revision() : 0);
      }
      return next;
    }

    /// Returns another cluster, for which the operator has claimed the backup.
    Node successor(String otherHistory) throws IOException {
      Node next = new Node(1, otherHistory).leads();
      var _ = next.uploader.requestClaim();
      return next;
    }

    long wallMillis() {
      return nowMillis + clockOffsetMillis;
    }

    BackupHealth.State state() {
      return uploader.status().state();
    }

    void apply(int entries) {
      for (int i = 0; i < entries; i++) {
        uploader.applied(entry(++applied), revision());
      }
    }

    private Entry entry(long index) {
      Bytes data = Bytes.wrap((history + index).getBytes(StandardCharsets.UTF_8));
      return new Entry(1, index, EntryType.NORMAL, data);
    }

    @Override
    public RaftView view() {
      long leader = isLeader ? id : 99;
      return new RaftView(
          id, hasLeader ? leader : 0, isLeader ? Role.LEADER : Role.FOLLOWER, 1, applied, 1);
    }

    @Override
    public long revision() {
      return applied + bump;
    }

    @Override
    public long clusterId() {
      return clusterId;
    }

    @Override
    public boolean knows(long memberId) {
      return knowsWriters;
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
    public CompletableFuture<?> catchUp() {
      return caughtUp;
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
    public StateHash hash() {
      return new StateHash(revision(), -1, 7 * revision());
    }

    @Override
    public Taken snapshot() throws IOException {
      if (failsSnapshots) {
        throw new IOException("no snapshot");
      }
      ConfState members = new ConfState(List.of(id), List.of(), List.of(), List.of(), false);
      Snapshot metadata = new Snapshot(applied, 1, members, Bytes.EMPTY);
      return new Taken(new Noise(metadata, snapshotBytes), revision(), wallMillis());
    }

    @Override
    public List<TimelineClaim> claims() {
      return claims;
    }

    @Override
    public void save(List<TimelineClaim> saved) {
      claims = saved;
    }

    @Override
    public boolean create(String name, byte[] contents) throws IOException {
      NavigableMap<String, byte[]> store = reach("PUT");
      boolean created = !refusesWrites && store.putIfAbsent(name, contents) == null;
      if (losesResponses) {
        throw new IOException("timeout");
      }
      return created || overwrites;
    }

    @Override
    public void put(String name, byte[] contents) throws IOException {
      reach("PUT").put(name, contents);
    }

    @Override
    public byte @Nullable [] get(String name, int maxBytes) throws IOException {
      byte[] all = reach("GET").get(name);
      return all == null ? null : Arrays.copyOf(all, Math.min(all.length, maxBytes));
    }

    @Override
    public List<String> list(String folder, String after, int limit) throws IOException {
      List<String> names =
          reach("LIST").subMap(folder + "/" + after, false, folder + "0", false).keySet().stream()
              .filter(name -> !folder.equals("log") || name.compareTo(unlistedFrom) < 0)
              .map(name -> name.substring(folder.length() + 1))
              .limit(limit)
              .toList();
      mostListed = Math.max(mostListed, names.size());
      return names;
    }

    @Override
    public void delete(String name) throws IOException {
      reach("DELETE").remove(name);
    }

    private NavigableMap<String, byte[]> reach(String kind) throws IOException {
      requests.merge(kind, 1, Integer::sum);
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
