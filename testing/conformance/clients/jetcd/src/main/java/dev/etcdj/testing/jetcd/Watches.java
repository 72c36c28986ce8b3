package dev.etcdj.testing.jetcd;

import static dev.etcdj.testing.jetcd.Checks.bytes;
import static dev.etcdj.testing.jetcd.Checks.check;
import static dev.etcdj.testing.jetcd.Checks.get;
import static dev.etcdj.testing.jetcd.Checks.reaches;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;

/// What a watch can be asked for.
final class Watches {
  private static final String EVENTS = "events";

  private final Client client;
  private final KV kv;
  private final Watch watch;

  private Watches(Client client) {
    this.client = client;
    kv = client.getKVClient();
    watch = client.getWatchClient();
  }

  static void run(Client client) {
    Watches watches = new Watches(client);
    watches.history();
    watches.large();
    watches.notices();
    watches.compacted();
  }

  static String show(WatchEvent event) {
    var kv = event.getKeyValue();
    return kv.getModRevision()
        + " "
        + event.getEventType()
        + " "
        + kv.getKey()
        + "="
        + kv.getValue();
  }

  /// The client goes on by itself after most breaks; where it does not, the answers stay away.
  static void broke(Throwable why) {
    System.out.println("-- a watch's stream broke: " + why.getMessage());
  }

  private long put(String key, String value) {
    return get(kv.put(bytes(key), bytes(value))).getHeader().getRevision();
  }

  private Watch.Watcher events(String key, WatchOption.Builder option, List<WatchEvent> into) {
    return watch.watch(
        bytes(key), option.build(), answer -> into.addAll(answer.getEvents()), Watches::broke);
  }

  private static WatchOption.Builder from(long revision) {
    return WatchOption.builder().withRevision(revision);
  }

  private void history() {
    long first = put("watch/a", "1");
    put("watch/a", "2");
    List<WatchEvent> events = new CopyOnWriteArrayList<>();
    try (var _ = events("watch/", from(first).isPrefix(true).withPrevKV(true), events)) {
      get(kv.delete(bytes("watch/a")));
      reaches(() -> events.size() >= 3);
      check(
          "watch with history",
          "[%d PUT watch/a=1, %d PUT watch/a=2, %d DELETE watch/a=]"
              .formatted(first, first + 1, first + 2),
          events.stream().map(Watches::show).toList());
      check("previous value of an event", "2", events.get(2).getPrevKV().getValue());
    }
    List<WatchEvent> deletes = new CopyOnWriteArrayList<>();
    try (var _ = events("watch/a", from(first).withNoPut(true), deletes)) {
      check("deletes only", true, reaches(() -> !deletes.isEmpty()));
      check("the delete", first + 2 + " DELETE watch/a=", show(deletes.getFirst()));
    }
    List<WatchEvent> puts = new CopyOnWriteArrayList<>();
    List<WatchEvent> range = new CopyOnWriteArrayList<>();
    try (var _ = events("watch/a", from(first + 1).withNoDelete(true), puts);
        var _ = events("watch/a", from(first).withRange(bytes("watch/b")), range)) {
      put("watch/b", "not in the range");
      long last = put("watch/a", "3");
      reaches(() -> puts.size() >= 2 && range.size() >= 4);
      check(
          "puts only",
          "[%d PUT watch/a=2, %d PUT watch/a=3]".formatted(first + 1, last),
          puts.stream().map(Watches::show).toList());
      check(
          "a range",
          "[%d, %d, %d, %d]".formatted(first, first + 1, first + 2, last),
          range.stream().map(e -> e.getKeyValue().getModRevision()).toList());
    }
    List<WatchEvent> future = new CopyOnWriteArrayList<>();
    long start = put("watch/c", "now") + 2;
    try (var _ = events("watch/c", from(start), future)) {
      put("watch/c", "too early");
      put("watch/c", "in time");
      check("a watch from the future", true, reaches(() -> !future.isEmpty()));
      check("its first event", start + " PUT watch/c=in time", show(future.getFirst()));
    }
  }

  /// A value of 1 MB and a revision of 2,560 deletions, for a live watcher and for one that catches
  /// up.
  private void large() {
    int batches = 20;
    int perBatch = 128;
    int count = 1 + 2 * batches * perBatch;
    String expected = count + " events, " + (1_000_000 + 100 * batches * perBatch) + " bytes";
    DeleteOption prefix = DeleteOption.builder().isPrefix(true).build();
    long first = put("large", "") + 1;
    List<WatchEvent> live = new CopyOnWriteArrayList<>();
    try (var _ = events("large/", from(first).isPrefix(true), live)) {
      put("large/value", "v".repeat(1_000_000));
      for (int batch = 0; batch < batches; batch++) {
        Op[] puts = new Op[perBatch];
        for (int i = 0; i < perBatch; i++) {
          String key = "large/keys/" + batch + "/" + i;
          puts[i] = Op.put(bytes(key), bytes("v".repeat(100)), PutOption.DEFAULT);
        }
        get(kv.txn().Then(puts).commit());
      }
      get(kv.delete(bytes("large/keys/"), prefix));
      check("a large value and a large revision", expected, sum(live, count));
    }
    List<WatchEvent> past = new CopyOnWriteArrayList<>();
    try (var _ = events("large/", from(first).isPrefix(true), past)) {
      check("the same in a catch-up", expected, sum(past, count));
    }
    get(kv.delete(bytes("large"), prefix));
  }

  private static String sum(List<WatchEvent> events, int awaited) {
    reaches(() -> events.size() >= awaited);
    int bytes = events.stream().mapToInt(e -> e.getKeyValue().getValue().size()).sum();
    return events.size() + " events, " + bytes + " bytes";
  }

  /// Progress is reported to a watcher that has caught up, so it is asked for again until it is.
  private void notices() {
    List<WatchResponse> notices = new CopyOnWriteArrayList<>();
    var option = WatchOption.builder().withCreateNotify(true).withProgressNotify(true);
    try (var watcher =
        watch.watch(bytes("watch/n"), option.build(), notices::add, Watches::broke)) {
      check(
          "created notice",
          true,
          reaches(() -> !notices.isEmpty() && notices.getFirst().isCreatedNotify()));
      long revision = put("watch/m", "1");
      check(
          "progress on request",
          true,
          reaches(
              () -> {
                watcher.requestProgress();
                return notices.stream()
                    .anyMatch(n -> n.isProgressNotify() && n.getHeader().getRevision() >= revision);
              }));
    }
  }

  private void compacted() {
    long first = put("watch/d", "1");
    long second = put("watch/d", "2");
    get(kv.compact(second));
    // The member that gets the watch has the history until it applies the compaction.
    AtomicReference<String> end = new AtomicReference<>();
    check(
        "a compacted start ends the watch",
        true,
        reaches(() -> !end.updateAndGet(_ -> watchFrom(first)).equals(EVENTS)));
    check("where it could start", "CompactedException " + second, end.get());
  }

  /// Returns [#EVENTS], or the error with which the watch has ended.
  private String watchFrom(long revision) {
    AtomicReference<String> error = new AtomicReference<>("no error");
    CompletableFuture<String> outcome = new CompletableFuture<>();
    var option = WatchOption.builder().withRevision(revision).build();
    try (var _ =
        client
            .getWatchClient()
            .watch(
                bytes("watch/d"),
                option,
                Watch.listener(
                    answer -> outcome.complete(EVENTS),
                    why ->
                        error.set(
                            why.getClass().getSimpleName()
                                + " "
                                + ((CompactedException) why).getCompactedRevision()),
                    () -> outcome.complete(error.get())))) {
      return get(outcome);
    }
  }
}
