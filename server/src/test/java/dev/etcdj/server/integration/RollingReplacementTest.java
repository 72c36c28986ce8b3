package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.HashKVRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.Member;
import dev.etcdj.proto.etcdserverpb.MemberAddRequest;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.etcdserverpb.MemberPromoteRequest;
import dev.etcdj.proto.etcdserverpb.MemberRemoveRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.membership.MemberRemovedException;
import dev.etcdj.testkit.FreePorts;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/// Guarantee: all members of a cluster can be replaced, one after the other, while clients write,
/// and no acknowledged write is lost. Method: three real members in this JVM; each is replaced by a
/// learner that is promoted, and the calls go to a different member each time, so that leaders and
/// followers serve them and the leader is removed too. The clock runs several times as fast as the
/// wall's, because etcd's rules want connections that have stood for 5 s. Source: CLUS-76..103.
class RollingReplacementTest {
  private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /// Refusals that pass by themselves.
  private static final Set<String> FOR_NOW =
      Set.of(
          RpcError.UNHEALTHY.text(),
          RpcError.LEARNER_NOT_READY.text(),
          RpcError.PROPOSAL_DROPPED.text());

  private final List<TestMember> members = new CopyOnWriteArrayList<>();
  private final List<Long> removed = new ArrayList<>();
  private final Set<String> acknowledged = new HashSet<>();
  private volatile boolean written;
  private volatile boolean stopped;

  @Test
  @Timeout(120)
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void allMembersAreReplacedUnderWrites() throws Exception {
    members.addAll(TestMember.cluster(3));
    TestMember first = members.getFirst();
    Thread clock = Thread.ofVirtual().start(() -> every5Millis(() -> first.advance(STEP_NANOS)));
    Thread writer = Thread.ofVirtual().start(this::write);
    try {
      for (int i = 0; i < 3; i++) {
        replaceFirst("n" + i);
      }
      written = true;
      writer.join();
      // With the clock still running: a leader may have to be elected first.
      verify();
    } finally {
      written = true;
      stopped = true;
      writer.join();
      members.forEach(TestMember::close);
      clock.join();
    }
  }

  private void replaceFirst(String name) throws Exception {
    TestMember old = members.getFirst();
    String url = "http://127.0.0.1:" + FreePorts.next();
    var added =
        change(
            () ->
                cluster(1)
                    .memberAdd(
                        MemberAddRequest.newBuilder().addPeerURLs(url).setIsLearner(true).build()));
    assertEquals(4, added.getMembersCount());
    TestMember joined = members.get(1).join(name, added.getMembersList());
    assertEquals(added.getMember().getID(), joined.server().memberId());
    // Once the leader is asked, once a follower, whoever leads.
    long id = joined.server().memberId();
    MemberPromoteRequest promotion = MemberPromoteRequest.newBuilder().setID(id).build();
    change(() -> cluster(2).memberPromote(promotion));
    for (int i = 0; i < 3; i++) {
      int asked = i;
      StatusRuntimeException refusal =
          assertThrows(StatusRuntimeException.class, () -> cluster(asked).memberPromote(promotion));
      assertEquals(RpcError.MEMBER_NOT_LEARNER.text(), refusal.getStatus().getDescription());
    }
    members.add(joined);
    MemberRemoveRequest removal =
        MemberRemoveRequest.newBuilder().setID(old.server().memberId()).build();
    // A member can be asked to remove itself.
    try {
      assertEquals(3, change(() -> cluster(0).memberRemove(removal)).getMembersCount());
    } catch (StatusRuntimeException e) {
      // Its peers may close their streams before it learns of the commit. On etcd the call then
      // fails too, although the member is removed.
      assertEquals(RpcError.TIMEOUT.text(), e.getStatus().getDescription());
      var list = MemberListRequest.newBuilder().setLinearizable(true).build();
      assertEquals(3, cluster(1).memberList(list).getMembersCount());
    }
    members.remove(old);
    removed.add(old.server().memberId());
    Throwable end = old.server().failure().get(20, TimeUnit.SECONDS);
    assertInstanceOf(MemberRemovedException.class, end);
    assertEquals("the member has been permanently removed from the cluster", end.getMessage());
    old.close();
  }

  private ClusterGrpc.ClusterBlockingStub cluster(int member) {
    return ClusterGrpc.newBlockingStub(members.get(member).channel())
        .withDeadlineAfter(20, TimeUnit.SECONDS);
  }

  /// Asks again while the answer is that the cluster is not ready.
  private static <R> R change(Supplier<R> call) throws InterruptedException {
    while (true) {
      try {
        return call.get();
      } catch (StatusRuntimeException e) {
        if (!FOR_NOW.contains(String.valueOf(e.getStatus().getDescription()))) {
          throw e;
        }
        Thread.sleep(20);
      }
    }
  }

  private void write() {
    for (int i = 0; !written; i++) {
      TestMember member = members.get(i % 3);
      String key = "k" + i;
      try {
        var _ =
            KVGrpc.newBlockingStub(member.channel())
                .withDeadlineAfter(2, TimeUnit.SECONDS)
                .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
        acknowledged.add(key);
      } catch (StatusRuntimeException e) {
        // It may have been written or not. The next goes to another member.
        continue;
      }
    }
  }

  private void verify() throws InterruptedException {
    assertTrue(acknowledged.size() > 50, "only " + acknowledged.size() + " writes");
    Set<Integer> hashes = new HashSet<>();
    long revision = 0;
    for (TestMember member : members) {
      var found =
          KVGrpc.newBlockingStub(member.channel())
              .range(
                  RangeRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8("k"))
                      .setRangeEnd(ByteString.copyFromUtf8("l"))
                      .setKeysOnly(true)
                      .build());
      Set<String> keys = new HashSet<>();
      found.getKvsList().forEach(kv -> keys.add(kv.getKey().toStringUtf8()));
      assertTrue(keys.containsAll(acknowledged));
      revision = revision == 0 ? found.getHeader().getRevision() : revision;
      hashes.add(
          MaintenanceGrpc.newBlockingStub(member.channel())
              .hashKV(HashKVRequest.newBuilder().setRevision(revision).build())
              .getHash());
      assertEquals(
          List.of("n0", "n1", "n2"),
          cluster(0)
              .memberList(MemberListRequest.newBuilder().setLinearizable(true).build())
              .getMembersList()
              .stream()
              .map(Member::getName)
              .sorted()
              .toList());
      for (TestMember other : members) {
        assertEquals(1, knownPeer(member, other.server().memberId()));
      }
      removed.forEach(id -> assertEquals(0, knownPeer(member, id)));
    }
    assertEquals(1, hashes.size());
  }

  private static double knownPeer(TestMember member, long id) {
    return member.metric(
        "etcd_network_known_peers{Local=\"%x\",Remote=\"%x\"}"
            .formatted(member.server().memberId(), id));
  }

  private void every5Millis(Runnable action) {
    while (!stopped) {
      action.run();
      try {
        Thread.sleep(5);
      } catch (InterruptedException e) {
        return;
      }
    }
  }
}
