package dev.etcdj.mvcc.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: a stream names the watchers that are behind, with the first revision that they lack.
/// The server holds writers back for these, so none is named that will never be sent anything.
final class UnsentEventsTest {
  private final ListHistory history = new ListHistory();
  private final Rig rig = new Rig(Rig.options(16, 2 << 20, 10), history);
  private final Rig.Client client = rig.client();

  private void follow(String key) {
    client.stream.create(Rig.key(key).spec());
    client.read();
  }

  private void write(String key, int times) {
    for (int i = 0; i < times; i++) {
      rig.write(key + "=" + i);
    }
  }

  private List<String> behind() {
    List<String> found = new ArrayList<>();
    client.stream.forEachBehind(
        (key, _, revision, following) ->
            found.add(key.toStringUtf8() + "@" + revision + (following ? "" : " from history")));
    return found;
  }

  @Test
  void aWatcherIsBehindFromItsOldestUnsentEventUntilAllAreSent() {
    follow("a");
    write("other", 1);
    assertFalse(client.stream.hasUnsent());
    assertEquals(List.of(), behind());
    write("a", 2);
    assertTrue(client.stream.hasUnsent());
    assertEquals(List.of("a@3"), behind());
    client.read();
    assertFalse(client.stream.hasUnsent());
    assertEquals(List.of(), behind());
  }

  @Test
  void aFollowingWatcherStaysBehindWhileItWaitsForHistory() {
    follow("a");
    write("a", 300);
    client.read();
    assertTrue(client.stream.hasUnsent());
    assertEquals(List.of("a@2"), behind());
    client.readAll();
    assertEquals(List.of(), behind());
  }

  @Test
  void aWatcherThatAskedForOldRevisionsFollowsOnlyAfterItHasCaughtUp() {
    write("a", 300);
    client.stream.create(Rig.key("a").from(2).spec());
    client.read();
    assertFalse(client.stream.hasUnsent());
    assertEquals(List.of("a@2 from history"), behind());
    client.readAll();
    write("a", 1);
    assertEquals(List.of("a@302"), behind());
  }

  @Test
  void cancelledAndCompactedWatchersAreNotBehind() {
    follow("a");
    follow("b");
    write("a", 300);
    write("b", 300);
    client.stream.cancel(0);
    history.compact(590);
    client.readAll();
    assertFalse(client.stream.hasUnsent());
    assertEquals(List.of(), behind());
  }
}
