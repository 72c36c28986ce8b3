package dev.etcdj.etcdctl.top;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.etcdj.client.cluster.ClusterMember;
import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.etcdctl.inspect.MetricsPage;
import dev.etcdj.etcdctl.top.ClusterActivity.Health;
import dev.etcdj.etcdctl.top.ClusterActivity.Latency;
import dev.etcdj.etcdctl.top.ClusterActivity.MemberActivity;
import dev.etcdj.etcdctl.top.ClusterActivity.Stage;
import dev.etcdj.etcdctl.top.ClusterReading.MemberReading;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Guarantee: two readings give the leader, how far each member is behind it, and what happened
/// between them; what nobody told stays unknown.
class ClusterActivityTest {
  private static final long SECOND = 1_000_000_000L;

  private static ClusterReading at(long nanos, MemberReading... members) {
    return new ClusterReading(Instant.EPOCH, nanos, List.of(members), List.of());
  }

  private static MemberReading member(
      long id, @Nullable StatusResponse status, String metrics, String problem) {
    ClusterMember member =
        new ClusterMember(id, "m" + id, List.of(), List.of("http://m" + id), false);
    return new MemberReading(member, "m" + id, status, MetricsPage.parse(metrics), problem, false);
  }

  private static StatusResponse status(
      long id, long leader, long term, long applied, String... errors) {
    return new StatusResponse(
        new ResponseHeader(1, id, applied - 5, term),
        "3.7.1",
        "3.7",
        new StatusResponse.Size(100, 40, 0),
        leader,
        new StatusResponse.Position(term, applied, applied),
        false,
        List.of(errors),
        new StatusResponse.Downgrade(false, false, ""));
  }

  private static String calls(int puts, int watches) {
    return """
        grpc_server_msg_received_total{grpc_method="Put"} %d
        grpc_server_msg_received_total{grpc_method="Watch"} %d
        """
        .formatted(puts, watches);
  }

  @Test
  void theLeaderIsThatOfTheHighestTerm() {
    ClusterActivity activity =
        ClusterActivity.between(
            null,
            at(
                0,
                member(3, status(3, 3, 4, 90), "", ""),
                member(1, status(1, 1, 5, 100), "", ""),
                member(2, status(2, 1, 5, 101), "", "")));
    assertEquals(1, activity.leader());
    assertEquals(5, activity.term());
    assertEquals(96, activity.revision());
    assertEquals(List.of("m1", "m2", "m3"), names(activity));
    assertEquals(List.of(0L, 0L, 10L), activity.members().stream().map(m -> m.lag()).toList());
  }

  private static List<String> names(ClusterActivity activity) {
    return activity.members().stream().map(MemberActivity::name).toList();
  }

  @Test
  void withoutTheLeadersAnswerNoLagIsKnown() {
    ClusterActivity activity =
        ClusterActivity.between(
            null,
            at(
                0,
                member(1, null, "", "Connection refused"),
                member(2, status(2, 1, 5, 101), "", "")));
    assertEquals(1, activity.leader());
    assertNull(activity.members().get(1).lag());
    assertEquals(Health.UNREACHABLE, activity.members().getFirst().health());
    assertEquals("Connection refused", activity.members().getFirst().problem());
  }

  @Test
  void whatAMemberComplainsOfIsItsProblem() {
    MemberActivity full =
        ClusterActivity.between(
                null, at(0, member(1, status(1, 1, 5, 9, "memberID:1 alarm:NOSPACE"), "", "")))
            .members()
            .getFirst();
    assertEquals(Health.IMPAIRED, full.health());
    assertEquals("memberID:1 alarm:NOSPACE", full.problem());
  }

  @Test
  void ratesAreOfTheTimeBetween() {
    ClusterReading before = at(0, member(1, null, calls(100, 7), ""));
    ClusterReading now = at(2 * SECOND, member(1, null, calls(150, 7), ""));
    assertEquals(Map.of("Put", 25.0), requests(before, now));
  }

  @Test
  void aMemberThatStartedAnewCountsFromZero() {
    ClusterReading before = at(0, member(1, null, calls(100, 7), ""));
    ClusterReading now = at(SECOND, member(1, null, calls(10, 9), ""));
    assertEquals(Map.of("Put", 10.0, "Watch", 2.0), requests(before, now));
  }

  @Test
  void aMemberThatWasNotHeardBeforeHasNoRates() {
    ClusterReading now = at(SECOND, member(1, null, calls(10, 9), ""));
    assertEquals(Map.of(), requests(at(0), now));
    assertEquals(Map.of(), requests(at(0, member(1, null, "", "timeout")), now));
  }

  private static Map<String, Double> requests(ClusterReading before, ClusterReading now) {
    return ClusterActivity.between(before, now).members().getFirst().requests();
  }

  @Test
  void latenciesAreOfTheStagesThatAMemberHas() {
    String page =
        """
        etcd_disk_wal_fsync_duration_seconds_bucket{le="0.001"} %1$d
        etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} %1$d
        etcdj_server_write_stage_duration_seconds_bucket{stage="quorum",le="0.1"} %1$d
        etcdj_server_write_stage_duration_seconds_bucket{stage="quorum",le="+Inf"} %1$d
        etcdj_server_write_stage_duration_seconds_bucket{stage="apply",le="+Inf"} 5
        """;
    assertEquals(
        Map.of(
            Stage.WAL_FSYNC, new Latency(0.0005, 0.00099), Stage.QUORUM, new Latency(0.05, 0.099)),
        ClusterActivity.between(
                at(0, member(1, null, page.formatted(10), "")),
                at(SECOND, member(1, null, page.formatted(20), "")))
            .members()
            .getFirst()
            .latencies());
  }
}
