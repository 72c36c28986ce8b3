package dev.etcdj.server.observability.traffic;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdjpb.TopEntry;
import dev.etcdj.proto.etcdjpb.TopRequest;
import dev.etcdj.proto.etcdjpb.TopRequest.Group;
import dev.etcdj.proto.etcdjpb.TopRequest.Order;
import dev.etcdj.proto.etcdjpb.TopResponse;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.server.observability.traffic.WindowCounts.Amounts;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: the top lists name a new cause of load within seconds, stay within their memory, and
/// mark every figure that is not exact.
///
/// `-Dnames=10000000` runs the test of the memory with that many clients and prefixes.
class TrafficTest {
  private static final int NAMES = Integer.getInteger("names", 20_000);
  private static final long SECOND = 1_000_000_000L;
  private static final int ROWS = 50;

  private final Traffic traffic = new Traffic(6L * ROWS * TopTable.ROW_BYTES, 0);
  private long now;

  private void put(String address, String key, int bytes) {
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    traffic.add(
        new Traffic.Sample("etcdserverpb.KV/Put", address, "", put, new Amounts(0, 1, bytes, 10)),
        false,
        now);
  }

  private TopResponse top(Group group, Order order) {
    return traffic.top(
        TopRequest.newBuilder().setGroup(group).setOrder(order).setLimit(10_000).build(), now);
  }

  private List<String> names(Group group, Order order) {
    return top(group, order).getEntriesList().stream()
        .map(entry -> entry.getName().toStringUtf8())
        .toList();
  }

  @Test
  void theWindowSlides() {
    for (int second = 0; second < 200; second++) {
      now = second * SECOND;
      put("a:1", "/k", 100);
    }
    TopResponse top = top(Group.KEY, Order.REQUESTS);
    assertEquals(59_000, top.getWindowMillis());
    assertEquals(9_000, top.getRecentMillis());
    TopEntry key = top.getEntries(0);
    assertEquals(
        List.of(60L, 6_000L, 600L, 10L),
        List.of(
            key.getWrites(),
            key.getRequestBytes(),
            key.getResponseBytes(),
            key.getRecentRequests()));
    assertEquals("Put from a:1", key.getExample());
    assertFalse(key.getEstimated());

    now += 61 * SECOND;
    assertEquals(List.of(), names(Group.KEY, Order.REQUESTS));
    assertEquals(0, top(Group.KEY, Order.REQUESTS).getTotal().getWrites());
  }

  /// The minute's total of the new client is only a quarter of the old one's.
  @Test
  void aNewLoadLeadsWithinTenSeconds() {
    for (int tick = 0; tick < 730; tick++) {
      now = tick * SECOND / 10;
      put("old:1", "/old/k", 100);
      put("old:1", "/old/k", 100);
      for (int i = 0; tick >= 630 && i < 3; i++) {
        put("new:1", "/new/k", 100);
      }
    }
    for (Order order : List.of(Order.REQUESTS, Order.BYTES)) {
      assertEquals(List.of("new:1", "old:1"), names(Group.CLIENT, order));
      assertEquals(List.of("/new/", "/old/"), names(Group.PREFIX, order));
    }
  }

  @Test
  void keysWithoutASlashAreGroupedByColonsOrDots() {
    put("a:1", "session:user:a.b", 500);
    put("a:1", "app.flags.dark", 400);
    put("a:1", "/roles/system:node", 300);
    put("a:1", "plain", 200);
    assertEquals(
        List.of("session:user:", "app.flags.", "/roles/", ""), names(Group.PREFIX, Order.BYTES));

    for (int i = 0; i < 20; i++) {
      put("a:1", "job:" + i + ":state", 100);
    }
    assertEquals("job:", names(Group.PREFIX, Order.BYTES).getFirst());
  }

  @Test
  void aNewHotKeyOvertakesAFullTableAmongSingleKeys() {
    for (int i = 0; i < 100 * ROWS; i++) {
      put("a:1", "old" + i % ROWS, 100);
    }
    for (int i = 0; i < 2_000; i++) {
      put("a:1", i % 10 == 0 ? "hot" : "single" + i, 100);
    }
    TopEntry first = top(Group.KEY, Order.REQUESTS).getEntries(0);
    assertEquals("hot", first.getName().toStringUtf8());
    assertTrue(first.getWrites() <= 200 && first.getEstimated(), first::toString);
  }

  @Test
  void distinctNamesStayWithinTheTables() {
    String longKey = "/" + "k".repeat(1 << 20);
    put("large:1", longKey, 1 << 30);
    for (int i = 0; i < NAMES; i++) {
      now = i * 1000L;
      put("host" + i + ":1", "/" + i + "/" + i + "/k", 10);
    }
    assertEquals(NAMES + 1, top(Group.USER, Order.REQUESTS).getEntries(0).getWrites());
    assertTrue(names(Group.CLIENT, Order.REQUESTS).size() <= 2 * ROWS);
    assertTrue(names(Group.PREFIX, Order.REQUESTS).size() <= 2 * ROWS);
    assertTrue(names(Group.KEY, Order.REQUESTS).size() <= ROWS);
    assertEquals(longKey.substring(0, 256), names(Group.KEY, Order.BYTES).getFirst());
    TopEntry client = top(Group.CLIENT, Order.BYTES).getEntries(0);
    assertEquals(TopTable.MAX_EXAMPLE_CHARS, client.getExample().length());
    assertFalse(client.getEstimated(), "it was never evicted");
  }

  @Test
  void aLoadThatIsSpreadOverManyChildrenHasARowOfItsParent() {
    for (int i = 0; i < 600; i++) {
      put("10.0.0.1:1", "/registry/leases/nodes/n" + i, 100);
      put("10.0.0.2:" + i, "/registry/widgets/a" + i + "/w", 100);
      put("10.0.0.2:" + (1000 + i), "/registry/widgets/b" + i + "/w", 100);
    }
    assertEquals(
        List.of("/registry/widgets/", "/registry/leases/nodes/"),
        names(Group.PREFIX, Order.REQUESTS).subList(0, 2));
    assertEquals(
        List.of("10.0.0.2", "10.0.0.1:1"), names(Group.CLIENT, Order.REQUESTS).subList(0, 2));
    List<TopEntry> clients = top(Group.CLIENT, Order.REQUESTS).getEntriesList();
    assertTrue(clients.get(0).getSum() && !clients.get(1).getSum());
  }

  @Test
  void samplesAreFewAndAddUpToTheRequests() {
    RequestSampler sampler = new RequestSampler();
    for (int i = 0; i < RequestSampler.EXACT_PER_SECOND; i++) {
      assertFalse(sampler.skips());
      assertEquals(1, sampler.next(0));
    }
    long samples = 0;
    long[] weights = new long[2];
    for (int i = 0; i < 1_000_000; i++) {
      int weight = sampler.next(SECOND + i * 10_000L);
      samples += weight > 0 ? 1 : 0;
      weights[i % 2] += weight;
    }
    assertTrue(samples < 10 * 2_500, samples + " samples in 10 s");
    assertEquals(500_000, weights[0], 50_000);
    assertEquals(500_000, weights[1], 50_000);
  }

  @Test
  void sampledFiguresAreMarkedUntilTheyLeaveTheWindow() {
    traffic.add(new Traffic.Sample("a/B", "a:1", "", null, new Amounts(2, 0, 0, 0)), true, now);
    now = 55 * SECOND;
    put("b:1", "/k", 1);
    assertTrue(top(Group.KEY, Order.REQUESTS).getEntries(0).getEstimated());
    now = 60 * SECOND;
    assertFalse(top(Group.KEY, Order.REQUESTS).getEntries(0).getEstimated());
  }
}
