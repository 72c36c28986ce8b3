package dev.etcdj.etcdctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/// Guarantee: `du`, `top --by lease` and `doctor` give the same results for etcd, which they read
/// through its own API, as for etcd-j. Method: a server of either kind; see `TestServer`.
class ReportCommandsTest {
  @Test
  void etcdsApiIsEnough() {
    try (TestServer server =
        TestServer.startAnother("--heartbeat-interval=10", "--election-timeout=100")) {
      RunningCommand.await(() -> RunningCommand.start(server, "get key").exit() == 0);
      String lease = RunningCommand.run(server, "lease grant 600").split(" ", -1)[1];
      for (int i = 10; i < 20; i++) {
        RunningCommand.run(server, "put /a/b/" + i + " xyz --lease=" + lease);
      }

      String usage = RunningCommand.run(server, "du /a/ -w json");
      assertTrue(usage.contains("\"/a/b/\",\"depth\":1,\"keys\":10,\"live_bytes\":100"), usage);
      assertRowsAddUp(server);
      String leases = RunningCommand.run(server, "top --by lease -w json");
      assertTrue(leases.contains(lease + "\",\"ttl\":600,\"keys\":10,\"prefix\":\"/a/b/"), leases);
      RunningCommand.await(() -> RunningCommand.start(server, "doctor --window=100ms").exit() == 0);

      RunningCommand slow = RunningCommand.start(server, "slow");
      int exit = slow.exit();
      assertEquals(slow.printed().contains("does not report it") ? 1 : 0, exit, slow::printed);
    }
  }

  private static void assertRowsAddUp(TestServer server) {
    RunningCommand.run(server, "put /a/c x");
    RunningCommand.run(server, "put session:user.7 " + "x".repeat(486));
    assertEquals(
        """
        SIZE LIVE HISTORY KEYS PREFIX
        605 B 605 B - 12 (all)
        105 B 105 B - 11 /a/
        100 B 100 B - 10 /a/b/
        5 B 5 B - 1 /a/ (other)
        500 B 500 B - 1 (other)
        Most of this is in no listed prefix. Try --separators=/:. for keys like a:b or a.b.""",
        RunningCommand.run(server, "du")
            .lines()
            .filter(line -> !line.contains("does not report its usage"))
            .map(line -> line.strip().replaceAll(" +", " ").replace(" 0 B", " -"))
            .collect(Collectors.joining("\n")));

    String split = RunningCommand.run(server, "du --separators=: -w json");
    assertTrue(split.contains("\"session:\",\"depth\":1,\"keys\":1,\"live_bytes\":500"), split);
    assertTrue(split.contains("\"other\":{\"keys\":11,\"live_bytes\":105"), split);
    assertEquals(128, RunningCommand.start(server, "du --separators=").exit());
  }
}
