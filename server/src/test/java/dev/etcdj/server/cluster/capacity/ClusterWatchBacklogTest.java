package dev.etcdj.server.cluster.capacity;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.server.admission.Backlog;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/// Guarantee: the latest backlogs of one member reach the others, and members of etcd are not
/// troubled with them.
class ClusterWatchBacklogTest {
  private static final List<Backlog> BACKLOGS =
      List.of(
          new Backlog(ByteString.copyFromUtf8("/a/"), 9, 3), new Backlog(ByteString.EMPTY, 4, 1));

  private static final long REPLICA = 4;

  private record Call(String path, byte[] body, PeerCalls.ResponseCallback answer) {}

  private final Queue<Call> calls = new ArrayDeque<>();
  private final Map<String, PeerCalls.Handler> routes = new HashMap<>();
  private final Map<Long, List<Backlog>> received = new HashMap<>();
  private long nanos;
  private final ClusterWatchBacklog first = member(7, 1);

  ClusterWatchBacklogTest() {
    member(7, 2).serve(routes::put, received::put);
  }

  private record Members(long clusterId, long self) implements Membership {
    @Override
    public List<Member> members() {
      return List.of(voter(1), voter(2));
    }

    @Override
    public Member member(long id) {
      return id == 1 || id == 2 ? voter(id) : null;
    }

    private static Member voter(long id) {
      return new Member(id, "m" + id, List.of("http://m" + id + ":2380"), List.of(), false);
    }

    @Override
    public boolean isReplica() {
      return self == REPLICA;
    }

    @Override
    public boolean hasRemovedAny() {
      return false;
    }

    @Override
    public boolean isRemoved(long id) {
      return false;
    }

    @Override
    public String clusterVersion() {
      return "3.7.0";
    }
  }

  private ClusterWatchBacklog member(long clusterId, long id) {
    PeerCalls peers = (_, path, body, _, answer) -> calls.add(new Call(path, body, answer));
    return new ClusterWatchBacklog(new Members(clusterId, id), peers, () -> nanos);
  }

  private int post(String path, byte[] body) {
    int[] status = {0};
    routes.get(path).serve(body, (code, _) -> status[0] = code);
    return status[0];
  }

  private int deliver() {
    Call call = calls.remove();
    int status = post(call.path(), call.body());
    call.answer().done(status, new byte[0]);
    return status;
  }

  @Test
  void oneReportIsInFlightAndTheLatestFollowsIt() {
    first.report(BACKLOGS);
    first.report(BACKLOGS.subList(0, 1));
    first.report(List.of());
    assertEquals(1, calls.size());
    assertEquals(200, deliver());
    assertEquals(Map.of(1L, BACKLOGS), received);
    assertEquals(200, deliver());
    assertEquals(Map.of(1L, List.of()), received);
    assertEquals(0, calls.size());
  }

  @Test
  void aReplicaSlowsNoOtherMember() {
    member(7, REPLICA).report(BACKLOGS);
    assertEquals(0, calls.size());
  }

  @Test
  void aMemberWithoutTheRouteIsLeftAloneForAWhile() {
    first.report(BACKLOGS);
    calls.remove().answer().done(404, new byte[0]);
    first.report(BACKLOGS);
    assertEquals(0, calls.size());
    nanos += ClusterWatchBacklog.CALL_TIMEOUT_NANOS + 1;
    first.report(BACKLOGS);
    assertEquals(1, calls.size());
  }

  @Test
  void reportsOfStrangersAndMalformedOnesAreRefused() {
    member(8, 1).report(BACKLOGS);
    assertEquals(400, deliver());
    first.report(BACKLOGS);
    byte[] body = calls.remove().body();
    assertEquals(400, post(ClusterWatchBacklog.PATH, Arrays.copyOf(body, body.length - 1)));
    assertEquals(400, post(ClusterWatchBacklog.PATH, new byte[0]));
    member(7, 3).report(BACKLOGS);
    assertEquals(400, deliver());
    assertEquals(Map.of(), received);
  }
}
