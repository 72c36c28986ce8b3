package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.Member;
import dev.etcdj.proto.etcdserverpb.MemberAddRequest;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.etcdserverpb.MemberRemoveRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.server.durable.RefetchRequest;
import dev.etcdj.testkit.MemberProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a member that has forgotten what it acknowledged, because its data directory is empty
/// (CLUS-12) or an older copy (RAFT-62), ends with one line that names cause and remedy; the others
/// lose nothing; and the remedy works.
///
/// Method: a member of three is killed and its directory emptied, or replaced by a copy from before
/// the last writes, while the leader goes on or after all have been killed.
@Slow
class LostDataTest {
  private static final Duration END = Duration.ofSeconds(60);
  private static final String OLDER_COPY = "the data directory is an older copy";

  /// If the others take over a second to respond at the start, the leader's heartbeat shows it.
  private static final String LOST_ENTRIES = OLDER_COPY + "|is above the last index";

  private static final Pattern FRAME = Pattern.compile("\\(\\w+\\.java:\\d+\\)");

  @TempDir private Path folder;

  @Test
  void aMemberWithoutItsDataIsToldToBeReplaced() throws Exception {
    try (ProcessCluster cluster = new ProcessCluster(folder, 3)) {
      cluster.start();
      int lost = cluster.leader() == 1 ? 2 : 1;
      MemberProcess member = cluster.member(lost);
      Path data = folder.resolve("m" + lost);
      put(cluster, 0, 20);

      member.terminate();
      Path copy = folder.resolve("copy");
      copy(data, copy);
      member.start();
      member.awaitHealthy(END);
      put(cluster, 20, 40);
      // It has acknowledged them.
      cluster.reconnect();
      assertEquals(41, cluster.revision(lost));
      member.kill();

      delete(data);
      copy(copy, data);
      ends(member, LOST_ENTRIES);

      delete(data);
      ends(member, "has already been bootstrapped, but has no WAL");
      member.spec().set("--initial-cluster-state=existing");
      ends(member, "has already been bootstrapped, but has no WAL");

      assertEquals(41, cluster.revision(0));
      // Members count as healthy once they have been connected for five seconds.
      Thread.sleep(5_000);
      replace(cluster, lost);
      member.start();
      member.awaitHealthy(END);
      put(cluster, 40, 50);
      cluster.reconnect();
      assertEquals(51, cluster.revision(lost));
      assertEquals(cluster.hash(0, 51).getHash(), cluster.hash(lost, 51).getHash());
    }
  }

  /// No leader is left that knows what it had acknowledged, and the copy is of the same run, as a
  /// snapshot of a volume is.
  @Test
  void anOlderCopyIsFoundAfterAllHaveEnded() throws Exception {
    try (ProcessCluster cluster = new ProcessCluster(folder, 3)) {
      cluster.start();
      put(cluster, 0, 20);
      int lost = cluster.leader();
      MemberProcess member = cluster.member(lost);
      Path data = folder.resolve("m" + lost);
      Path copy = folder.resolve("copy");
      member.pause();
      copy(data, copy);
      member.resume();
      put(cluster, 20, 40);
      // Members report once a second.
      Thread.sleep(3_000);
      for (int i = 0; i < 3; i++) {
        cluster.member(i).kill();
      }
      delete(data);
      copy(copy, data);

      int seen = member.logText().length();
      member.start();
      while (!member.logText().substring(seen).contains("starting an etcd server")) {
        assertTrue(member.running(), member.logText());
        Thread.sleep(50);
      }
      cluster.member((lost + 1) % 3).start();
      hasEnded(member, seen, OLDER_COPY);
      cluster.member((lost + 2) % 3).start();
      cluster.member((lost + 2) % 3).awaitHealthy(END);
      ends(member, OLDER_COPY);

      var _ = RefetchRequest.write(data, null);
      member.start();
      cluster.awaitHealthy();
      cluster.reconnect();
      assertEquals(41, cluster.revision(lost));
      cluster.compareMembers(41);
    }
  }

  /// Who forces a new cluster knows that the copy is old, and may not reach the others to end them.
  @Test
  void aNewClusterCanBeForcedOnAnOlderCopyWhileTheOthersRun() throws Exception {
    try (ProcessCluster cluster = new ProcessCluster(folder, 3)) {
      cluster.start();
      put(cluster, 0, 20);
      MemberProcess member = cluster.member(0);
      Path data = folder.resolve("m0");
      Path copy = folder.resolve("copy");
      member.terminate();
      copy(data, copy);
      member.start();
      member.awaitHealthy(END);
      put(cluster, 20, 40);
      // Members report once a second.
      Thread.sleep(3_000);
      member.kill();
      delete(data);
      copy(copy, data);
      ends(member, LOST_ENTRIES);

      member.spec().set("--force-new-cluster");
      member.start();
      member.awaitHealthy(END);
      cluster.reconnect();
      long raised = cluster.revision(0);
      assertTrue(raised > 1_000_000_000L, "clients have seen revision 41");
      put(cluster, 20, 21);
      assertEquals(raised + 1, cluster.revision(0));
    }
  }

  private static void ends(MemberProcess member, String cause) throws Exception {
    int seen = member.logText().length();
    member.start();
    hasEnded(member, seen, cause);
  }

  /// @param cause a regular expression
  /// @param seen length of its log before its start
  private static void hasEnded(MemberProcess member, int seen, String cause) throws Exception {
    assertNotEquals(0, member.awaitExit(END));
    String said = member.logText().substring(seen);
    List<String> reasons = said.lines().filter(Pattern.compile(cause).asPredicate()).toList();
    assertEquals(1, reasons.size(), said);
    assertFalse(FRAME.matcher(said).find(), "a stack trace: " + said);
    assertTrue(
        reasons.getFirst().contains("remove this member from the cluster, add it again"),
        reasons.getFirst());
  }

  /// What the line says: remove, add.
  private static void replace(ProcessCluster cluster, int lost) {
    ClusterGrpc.ClusterBlockingStub members =
        ClusterGrpc.newBlockingStub(cluster.channel(0)).withDeadlineAfter(30, TimeUnit.SECONDS);
    Member old =
        members.memberList(MemberListRequest.getDefaultInstance()).getMembersList().stream()
            .filter(member -> member.getName().equals("m" + lost))
            .findFirst()
            .orElseThrow();
    var _ = members.memberRemove(MemberRemoveRequest.newBuilder().setID(old.getID()).build());
    var _ =
        members.memberAdd(
            MemberAddRequest.newBuilder().addAllPeerURLs(old.getPeerURLsList()).build());
  }

  private static void put(ProcessCluster cluster, int from, int to) {
    for (int i = from; i < to; i++) {
      KVGrpc.newBlockingStub(cluster.channel(0))
          .withDeadlineAfter(20, TimeUnit.SECONDS)
          .withWaitForReady()
          .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key-" + i)).build());
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file).toString()));
      }
    }
  }

  private static void delete(Path folder) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
