package dev.etcdj.mvcc.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: no way of making a message lets out an event that was written after its watcher lost
/// its permission, and no response is left without its last fragment.
class WatchGuardTest {
  private static final String LONG = "x".repeat(80);

  private final Rig rig = new Rig(Rig.options(1000, 100, 1000), new ListHistory());
  private final Rig.Client client = rig.client();
  private final AtomicReference<WatchGuard.Permissions> change = new AtomicReference<>();

  @BeforeEach
  void watch() {
    client.stream.guardWith(() -> change.getAndSet(null));
    client.stream.create(Rig.range("a", "b").fragment().spec());
    client.stream.create(Rig.key("z").spec());
    assertEquals(2, client.read().size());
  }

  private void withdraw() {
    change.set((key, _) -> key.toStringUtf8().equals("a") ? "denied" : null);
  }

  private List<String> read() {
    return client.readAll().stream().map(text -> text.replace(LONG, "long")).toList();
  }

  @Test
  void aClientThatDoesNotReadKeepsOnlyTheEarlierEvents() {
    rig.write("a=early");
    client.stream.queueEvents();
    withdraw();
    rig.write("a=late", "z=late");
    client.stream.queueEvents();
    assertEquals(
        List.of("events 0 @2 a=early#2", "cancelled 0 @3 denied", "events 1 @3 z=late#3"), read());
  }

  @Test
  void historyIsNotSentEither() {
    rig.write("a=early");
    assertEquals(1, read().size());
    client.stream.create(Rig.key("a").from(1).spec());
    assertEquals("created 2 @2", Rig.text(Objects.requireNonNull(client.stream.poll())));
    withdraw();
    rig.write("a=late");
    assertEquals(List.of("cancelled 0 @3 denied", "cancelled 2 @3 denied"), read());
  }

  @Test
  void noFragmentOfALaterResponseIsSent() {
    withdraw();
    rig.write("a1=" + LONG, "a2=" + LONG);
    assertEquals(List.of("cancelled 0 @2 denied"), read());
  }

  @Test
  void aResponseThatHasBegunIsFinished() {
    rig.write("a1=" + LONG, "a2=" + LONG);
    assertEquals(1, Objects.requireNonNull(client.stream.poll()).eventCount());
    withdraw();
    rig.write("a=late");
    assertEquals(List.of("events 0 @2 a2=long#2", "cancelled 0 @3 denied"), read());
  }
}
