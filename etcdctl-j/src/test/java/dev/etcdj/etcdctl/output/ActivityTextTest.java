package dev.etcdj.etcdctl.output;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.etcdj.client.cluster.ClusterMember;
import dev.etcdj.etcdctl.inspect.MetricsPage;
import dev.etcdj.etcdctl.top.ClusterActivity;
import dev.etcdj.etcdctl.top.ClusterReading;
import dev.etcdj.etcdctl.top.ClusterReading.MemberReading;
import dev.etcdj.etcdctl.top.ClusterReading.PrefixRate;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: a view names what is wrong, says so where nothing is known, and fits into its window.
class ActivityTextTest {
  private static final ClusterActivity VIEW =
      ClusterActivity.between(reading(0, 100), reading(2_000_000_000L, 103));

  private static ClusterReading reading(long nanos, int puts) {
    ClusterMember member = new ClusterMember(10, "m1", List.of(), List.of("http://a:1"), false);
    String page = "grpc_server_msg_received_total{grpc_method=\"Put\"} " + puts;
    return new ClusterReading(
        Instant.EPOCH,
        nanos,
        List.of(new MemberReading(member, "a:1", null, MetricsPage.parse(page), "too slow", false)),
        List.of(new PrefixRate(ByteString.copyFromUtf8("/app/"), 1.5)));
  }

  @Test
  void aSmallWindowHasFewerColumns() {
    assertEquals(
        """
        m1: too slow

        MEMBER  ROLE    HEALTH  LAG
        m1         -  impaired    -

        REQUESTS/S  ALL   m1
        Put         1.5  1.5

        PREFIX   WRITES/S
        "/app/"       1.5""",
        String.join("\n", ActivityText.lines(VIEW, 30).stream().skip(1).toList()));
  }
}
