package dev.etcdj.etcdctl.top;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.etcdctl.top.ClusterReading.PrefixRate;
import dev.etcdj.proto.etcdjpb.TopEntry;
import dev.etcdj.proto.etcdjpb.TopRequest;
import dev.etcdj.proto.etcdjpb.TopResponse;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Guarantee: the members' rankings add up, a load that has just begun leads, and no write is
/// counted twice.
class RankingsTest {
  private static TopEntry.Builder writes(String name, long inMinute, long recent) {
    return TopEntry.newBuilder()
        .setName(copyFromUtf8(name))
        .setWrites(inMinute)
        .setRecentRequests(recent);
  }

  private static TopResponse member(TopEntry.Builder... entries) {
    TopResponse.Builder response =
        TopResponse.newBuilder()
            .setWindowMillis(60_000)
            .setRecentMillis(5_000)
            .setTotal(writes("", 1_000, 250));
    List.of(entries).forEach(response::addEntries);
    return response.build();
  }

  @Test
  void aNewLoadThatIsSpreadOverTheMembersLeads() {
    Map<String, TopResponse> members = new TreeMap<>();
    members.put("m1", member(writes("old", 900, 75), writes("new", 50, 50).setEstimated(true)));
    members.put("m2", member(writes("new", 50, 50), writes("small", 1, 1)));
    assertEquals(
        """
        last 1m0s: 2,000 writes, 0 reads, 0 B in, 0 B out; ~ marks estimates
        REQUESTS/S  SHARE  KEY  READS  WRITES   IN  OUT  MEMBERS  EXAMPLE
               ~20    20%  new      0     100  0 B  0 B  m1,m2
                15    15%  old      0     900  0 B  0 B  m1""",
        String.join(
            "\n",
            RequestRanking.merge(Rankings.By.KEY, TopRequest.Order.REQUESTS, 2, members, List.of())
                .lines()));
  }

  @Test
  void prefixesAreCutToTheDepth() {
    TopResponse spread =
        member(
            writes("/r/pods/", 600, 50).setSum(true),
            writes("/r/pods/a/", 60, 5),
            writes("/r/jobs/", 60, 5),
            writes("/r/jobs/a/", 60, 5),
            writes("/r/idle/", 60, 0));
    TopResponse halfReads = member(writes("/r/pods/b/", 60, 10).setReads(60));
    assertEquals(
        List.of(
            new PrefixRate(copyFromUtf8("/r/pods/"), 11),
            new PrefixRate(copyFromUtf8("/r/jobs/"), 2)),
        HottestPrefixes.sum(List.of(spread, halfReads), 2));
  }
}
