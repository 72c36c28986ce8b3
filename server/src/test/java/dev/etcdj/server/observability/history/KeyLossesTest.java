package dev.etcdj.server.observability.history;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.Revision;
import dev.etcdj.mvcc.StoreEvent;
import dev.etcdj.proto.etcdjpb.HistoryEvent;
import dev.etcdj.proto.etcdjpb.HistoryLoss;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Guarantee: a loss of half of a prefix is an event, and routine deletes are none. Method: a model
/// of the keys, and a virtual clock. `HistoryCommandsTest` has a real member.
class KeyLossesTest {
  /// The keys at each revision, from revision 1 on.
  private final List<List<String>> states = new ArrayList<>(List.of(List.of()));
  private final DeleteCounter counter = new DeleteCounter();
  private final List<String> told = new ArrayList<>();
  private long nanos;
  private int names;
  private final KeyLosses losses = new KeyLosses(counter, this::count, () -> nanos);

  private long count(ByteString prefix, long revision) {
    List<String> keys = revision == 0 ? states.getLast() : states.get((int) revision - 1);
    return keys.stream().filter(key -> key.startsWith(prefix.toStringUtf8())).count();
  }

  private void create(String pattern, int count) {
    states.add(
        Stream.concat(
                states.getLast().stream(),
                Stream.generate(() -> pattern.formatted(names++)).limit(count))
            .toList());
  }

  /// Deletes the oldest keys, and lets a second pass.
  private void delete(int count, boolean byLease, String client) {
    List<String> keys = states.getLast();
    states.add(keys.subList(count, keys.size()));
    counter.count(
        keys.stream()
            .limit(count)
            .map(
                key ->
                    new StoreEvent(
                        copyFromUtf8(key),
                        new Revision(states.size(), 0),
                        true,
                        false,
                        new byte[0]))
            .toList(),
        byLease,
        client);
    pass(1);
  }

  private void pass(int seconds) {
    nanos += TimeUnit.SECONDS.toNanos(seconds);
    for (HistoryEvent.Builder event : losses.poll(false)) {
      HistoryLoss loss = event.getLoss();
      told.add(
          "%s %d of %d from %d by %s"
              .formatted(
                  loss.getPrefix().toStringUtf8(),
                  loss.getKeysLost(),
                  loss.getKeysBefore(),
                  loss.getFirstRevision(),
                  loss.getByLease() ? "lease" : event.getDetail()));
    }
  }

  private void assertTold(String... expected) {
    pass(1);
    pass(1);
    assertEquals(List.of(expected), told);
  }

  @Test
  void aSlowSeriesIsOneEventFromItsFirstRevision() {
    create("/a/b/%d", 301);
    delete(1, false, "earlier");
    pass(20);
    delete(1, false, "bystander");
    for (int i = 0; i < 40; i++) {
      delete(5, false, "script");
    }
    assertTold("/a/b/ 201 of 300 from 4 by script");
  }

  @Test
  void keysWithAFolderEachCountForTheirParent() {
    create("/users/%d/name", 600);
    delete(600, true, "");
    assertTold("/users/ 600 of 600 from 3 by lease");
  }

  @Test
  void expiringEventsARolloutAndASmallPartAreNoLoss() {
    create("/registry/events/shop/%d", 500);
    delete(500, true, "");
    create("/registry/pods/shop/%d", 400);
    for (int i = 0; i < 20; i++) {
      delete(100, false, "api");
      create("/registry/pods/shop/%d", 100);
    }
    delete(150, false, "api");
    assertTold();
  }
}
