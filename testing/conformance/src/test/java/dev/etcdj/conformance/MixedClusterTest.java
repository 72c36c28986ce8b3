package dev.etcdj.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.HashKVRequest;
import dev.etcdj.proto.etcdserverpb.HashKVResponse;
import dev.etcdj.proto.etcdserverpb.MoveLeaderRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.StatusResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Guarantee: members of real etcd and of ours hold the same in every mix of three, in whatever
/// order they came and whoever leads.
///
/// Method: random programs, played to one member after the other. The second member joins early and
/// catches up by the log, the third one late and by a snapshot. The lead goes round, and at the end
/// of each turn HashKV of all is compared. `-DmixedOps=50000 -Dmixes=EEO,EOE,EOO,OEE,OEO,OOE` is
/// the long run: E is etcd's, O ours, in the order in which they join.
@EnabledIfSystemProperty(
    named = "oracle.etcd",
    matches = ".+",
    disabledReason = "one of the longer suites: name a real etcd with -Doracle.etcd=FILE")
class MixedClusterTest {
  private static final int OPS = Integer.getInteger("mixedOps", 600);
  private static final int TURNS = 6;
  private static final int PATIENCE_SECONDS = 60;
  private static final String[] SOON_BY_SNAPSHOT = {
    "--snapshot-count=100", "--snapshot-catchup-entries=50"
  };

  private final Cluster cluster =
      new Cluster(
          EtcdProcess.binary().orElseGet(() -> abort(Oracle.MISSING)),
          Listener.PLAIN,
          SOON_BY_SNAPSHOT);

  private final List<Target> members = cluster.members();
  private final List<Player> players = new ArrayList<>();
  private long program;
  private long played;

  static Stream<String> mixes() {
    return Stream.of(System.getProperty("mixes", "EOO,OEE").split(","));
  }

  @AfterEach
  void stop() throws Exception {
    cluster.close();
  }

  @ParameterizedTest
  @MethodSource("mixes")
  void membersHoldTheSame(String mix) throws Exception {
    join(mix.charAt(0));
    // Fewer entries than a member keeps for its followers.
    for (int i = 0; i < 30; i++) {
      ByteString key = ByteString.copyFromUtf8("early" + i);
      Cluster.ask(members.getFirst(), Verb.PUT, PutRequest.newBuilder().setKey(key).build());
    }
    join(mix.charAt(1));
    compare();
    assertFalse(hasTakenASnapshot(members.get(1)));
    play(OPS / 2);
    join(mix.charAt(2));
    compare();
    assertTrue(hasTakenASnapshot(members.get(2)));
    for (int turn = 0; turn < TURNS; turn++) {
      lead(turn % members.size());
      play(OPS / 2 / TURNS);
    }
    compareCompressed(mix);
    System.out.println(mix + ": " + played + " operations in " + program + " programs");
  }

  /// Puts enough for a dictionary, and compares once our members have it compressed on disk.
  private void compareCompressed(String mix) throws Exception {
    Random random = new Random(1);
    for (int i = 0; i < 170; i++) {
      StringBuilder text = new StringBuilder();
      while (text.length() < 16_000) {
        new Random(random.nextInt(300)).longs(6).forEach(n -> text.append(Long.toHexString(n)));
      }
      PutRequest put =
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("large" + i))
              .setValue(ByteString.copyFromUtf8(text.toString()))
              .build();
      Cluster.untilTaken(() -> Cluster.ask(members.getFirst(), Verb.PUT, put));
    }
    for (int i = 0; i < members.size(); i++) {
      Target member = members.get(i);
      if (mix.charAt(i) == 'O') {
        Cluster.untilTaken(
            () -> {
              double logical = gauge(member, "etcdj_mvcc_db_logical_size_in_bytes");
              assertTrue(
                  logical > 2_700_000
                      && logical > 2 * gauge(member, "etcd_mvcc_db_total_size_in_use_in_bytes"));
            });
      }
    }
    compare();
  }

  private static double gauge(Target member, String name) {
    try {
      String line =
          metrics(member).filter(each -> each.startsWith(name + " ")).findFirst().orElseThrow();
      return Double.parseDouble(line.substring(name.length() + 1));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void join(char kind) throws Exception {
    cluster.join(kind == 'E' ? Cluster.Kind.ETCD : Cluster.Kind.OURS);
    players.add(new Player(members.getLast()));
  }

  private static boolean hasTakenASnapshot(Target member) throws IOException {
    return metrics(member)
        .anyMatch(line -> line.matches("etcd_network_snapshot_receive_success\\S* [1-9].*"));
  }

  private static Stream<String> metrics(Target member) throws IOException {
    URI metrics = URI.create("http://127.0.0.1:" + member.clientPort() + "/metrics");
    try (InputStream in = metrics.toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines();
    }
  }

  /// Has member `i` lead.
  private void lead(int i) throws Exception {
    long id = status(members.get(i)).getHeader().getMemberId();
    MoveLeaderRequest request = MoveLeaderRequest.newBuilder().setTargetID(id).build();
    Cluster.untilTaken(
        () -> {
          for (Target member : members) {
            StatusResponse status = status(member);
            if (status.getLeader() == status.getHeader().getMemberId()
                && status.getLeader() != id) {
              Cluster.ask(member, Verb.MOVE_LEADER, request);
            }
          }
          assertEquals(id, status(members.get(i)).getLeader());
        });
  }

  /// Plays programs with so many steps in all, then compares the members.
  private void play(int operations) throws Exception {
    for (long end = played + operations; played < end; program++) {
      Program next = Generator.withoutUsers(1, program);
      Player player = players.get((int) (program % players.size()));
      Run run = player.play(next);
      player.await(run, PATIENCE_SECONDS);
      assertEquals(List.of(), run.transcript().get().violations(), next.name());
      played += next.steps().size();
    }
    compare();
  }

  private void compare() throws Exception {
    RangeRequest any = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("any")).build();
    long revision = 0;
    for (Target member : members) {
      // Linearizable: it has applied everything by then.
      revision = ((RangeResponse) Cluster.ask(member, Verb.RANGE, any)).getHeader().getRevision();
    }
    HashKVRequest request = HashKVRequest.newBuilder().setRevision(revision).build();
    Cluster.untilTaken(
        () -> {
          List<String> hashes = new ArrayList<>();
          for (Target member : members) {
            HashKVResponse hash = (HashKVResponse) Cluster.ask(member, Verb.HASH_KV, request);
            hashes.add(hash.getHash() + " compacted at " + hash.getCompactRevision());
          }
          // They differ while compactions are under way (KV-114).
          assertEquals(1, hashes.stream().distinct().count(), () -> program + ": " + hashes);
        });
  }

  private static StatusResponse status(Target member) {
    return (StatusResponse) Cluster.ask(member, Verb.STATUS, Verb.STATUS.request());
  }
}
