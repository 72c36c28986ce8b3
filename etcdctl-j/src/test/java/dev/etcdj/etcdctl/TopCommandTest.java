package dev.etcdj.etcdctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: `top` shows what a running member does, and ends when it should. Method: a
/// server; see `TestServer`.
class TopCommandTest {
  @Test
  void showsWhatHappensBetweenTwoViews() {
    try (TestServer server = TestServer.start()) {
      RunningCommand top = RunningCommand.start(server, "top --interval=200ms -w json");
      RunningCommand.await(
          () -> {
            RunningCommand.run(server, "put key value");
            return top.printed().lines().anyMatch(TopCommandTest::showsASyncedPut)
                && top.printed().contains("\"prefix\":\"key\"");
          });
      assertEquals(0, top.interrupt().exit());

      List<String> views = top.printed().lines().toList();
      JsonObject view =
          views.stream()
              .filter(TopCommandTest::showsASyncedPut)
              .findFirst()
              .map(line -> JsonParser.parseString(line).getAsJsonObject())
              .orElseThrow();
      JsonObject member = view.getAsJsonArray("members").get(0).getAsJsonObject();
      assertEquals("n1", member.get("name").getAsString());
      assertEquals("ok", member.get("health").getAsString());
      assertEquals(view.get("leader"), member.get("id"));
      assertEquals(0, member.get("lag").getAsLong());
      assertTrue(member.getAsJsonObject("requests").get("Put").getAsDouble() > 0);
      assertTrue(member.getAsJsonObject("latencies").has("wal_fsync"), member::toString);
    }
  }

  /// A put is counted when it arrives, so its fsync may belong to the next view.
  private static boolean showsASyncedPut(String view) {
    return view.contains("\"Put\":") && view.contains("\"wal_fsync\":");
  }

  @Test
  void endsAfterTheAskedNumberOfViews() {
    try (TestServer server = TestServer.start()) {
      String printed = RunningCommand.run(server, "top --interval=100ms --count=2");
      assertEquals(2, printed.lines().filter(line -> line.startsWith("MEMBER ")).count(), printed);
      assertTrue(printed.contains("leader n1"), printed);
    }
  }
}
