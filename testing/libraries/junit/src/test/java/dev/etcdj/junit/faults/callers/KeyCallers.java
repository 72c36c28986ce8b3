package dev.etcdj.junit.faults.callers;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.Kv;
import dev.etcdj.client.kv.Op;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.kv.TxnRequest;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.client.transport.UnknownOutcomeException;
import dev.etcdj.client.watch.Event;
import dev.etcdj.client.watch.PrefixCache;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.client.watch.Watcher;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// A writer, a watcher and a cache of the same keys. Each is compared with the recorded history.
final class KeyCallers {
  private final SeedRun run;
  private final Client client;
  private final ByteString prefix;

  /// The revision of a write that follows all others.
  private final CompletableFuture<Long> lastRevision = new CompletableFuture<>();

  KeyCallers(SeedRun run, Client client) {
    this.run = run;
    this.client = client;
    this.prefix = run.key("keys/");
  }

  void write(Random random) throws Exception {
    Map<ByteString, CompletableFuture<?>> writes = new HashMap<>();
    while (run.faulty()) {
      ByteString value = copyFromUtf8("value " + writes.size());
      int key = random.nextInt(8);
      PutRequest put = PutRequest.of(run.key("keys/" + key), value);
      Op delete = DeleteRequest.of(KeyRange.single(run.key("keys/" + (key + 1) % 8)));
      // Direct writes go on while the watches are cut, so that those fall behind a compaction.
      Kv kv = random.nextInt(4) == 0 ? run.direct.kv() : client.kv();
      CompletableFuture<?> write =
          random.nextBoolean()
              ? kv.put(put)
              : kv.txn(new TxnRequest(List.of(), List.of(put, delete), List.of()));
      writes.put(value, write);
      Thread.sleep(random.nextInt(400));
      if (random.nextInt(10) == 0) {
        write.cancel(false);
      }
    }
    SeedRun.eventually("every write ends", () -> writes.values().stream().allMatch(Future::isDone));
    lastRevision.complete(
        run.persistently(() -> run.direct.kv().put(run.key("keys/last"), prefix))
            .header()
            .revision());
    List<ByteString> applied =
        run.changes(prefix, lastRevision.get()).stream().map(KeyValue::value).toList();
    writes.forEach(
        (value, write) -> {
          int times = Collections.frequency(applied, value);
          assertTrue(times <= 1, "no write is applied twice");
          if (write.state() == Future.State.SUCCESS) {
            run.count("acknowledged writes");
            assertEquals(1, times, "an acknowledged write is applied");
          } else if (write.isCancelled()
              || write.exceptionNow() instanceof UnknownOutcomeException) {
            run.count("unknown outcomes");
          } else {
            assertEquals(0, times, "a write that has failed is not applied: " + write);
          }
        });
  }

  private boolean hasSeenAll(long revision) {
    return revision >= lastRevision.getNow(Long.MAX_VALUE);
  }

  void watch(Random random) throws Exception {
    long seen = run.list(prefix).header().revision();
    while (!hasSeenAll(seen)) {
      seen = watchAfter(seen, random);
    }
  }

  /// Reads one watcher to its end, and returns the revision after which the next one starts.
  private long watchAfter(long start, Random random) throws Exception {
    Watcher watcher =
        client
            .watch()
            .start(
                WatchRequest.of(KeyRange.prefix(prefix))
                    .from(start + 1)
                    .withBufferedResponses(1 + random.nextInt(4)));
    AtomicLong seen = new AtomicLong(start);
    SeedRun.eventually(
        "a watch delivers or ends",
        () -> {
          if (hasSeenAll(seen.get()) || random.nextInt(15) == 0) {
            watcher.close();
          } else if (random.nextInt(5) == 0) {
            watcher.requestProgress();
          }
          boolean ended = false;
          for (var next : Stream.generate(watcher::next).limit(4).toList()) {
            Optional<WatchResponse> response =
                Futures.await(next, Duration.ofMillis(random.nextInt(100)));
            if (response.isPresent()) {
              seen.set(check(response.get(), seen.get()));
              ended |= response.get().last();
            }
          }
          return ended;
        });
    assertEquals(seen.get() + 1, watcher.nextRevision(), "a new watch can continue this one");
    if (watcher.take() instanceof WatchResponse.Compacted compacted) {
      run.count("compacted watches");
      assertTrue(compacted.compactRevision() > seen.get());
      return run.list(prefix).header().revision();
    }
    assertEquals(new WatchResponse.Closed(), watcher.take(), "a watch outlives faults");
    return seen.get();
  }

  /// Returns the revision up to which all events have been delivered.
  private long check(WatchResponse response, long seen) throws InterruptedException {
    List<KeyValue> received = List.of();
    long reached = seen;
    if (response instanceof WatchResponse.Events changes) {
      received = changes.events().stream().map(Event::kv).toList();
      reached = received.getLast().modRevision();
    } else if (response instanceof WatchResponse.Progress progress) {
      reached = Math.max(seen, progress.header().revision());
    }
    assertEquals(
        run.changes(prefix, reached).stream().filter(pair -> pair.modRevision() > seen).toList(),
        received,
        "a watch gives each event once");
    return reached;
  }

  void cache(Random random) throws Exception {
    Thread.sleep(random.nextInt(1_000));
    Map<ByteString, KeyValue> mirror = new ConcurrentHashMap<>();
    Consumer<Event> listener =
        event ->
            assertEquals(
                event.prevKv(),
                event.type() == Event.Type.PUT
                    ? mirror.put(event.kv().key(), event.kv())
                    : mirror.remove(event.kv().key()));
    PrefixCache cache =
        run.persistently(() -> client.watch().cache(prefix, events -> events.forEach(listener)));
    CompletableFuture<Void> ended = run.track(cache.ended());
    SeedRun.eventually(
        "the cache and its listener catch up",
        () -> {
          assertFalse(ended.isDone(), ended::toString);
          PrefixCache.Snapshot snapshot = cache.snapshot();
          assertEquals(
              run.contents(prefix, snapshot.revision()),
              snapshot.kvs(),
              "the cache equals the store at its revision");
          run.count("cache comparisons");
          return hasSeenAll(snapshot.revision())
              && Set.copyOf(snapshot.kvs()).equals(Set.copyOf(mirror.values()));
        });
  }
}
