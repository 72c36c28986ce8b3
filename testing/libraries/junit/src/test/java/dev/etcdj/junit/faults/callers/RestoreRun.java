package dev.etcdj.junit.faults.callers;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.blocking.BlockingClient;
import dev.etcdj.client.concurrency.LeaseSession;
import dev.etcdj.client.concurrency.Ownership;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.watch.PrefixCache;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.client.watch.Watcher;
import dev.etcdj.testkit.FaultyLink;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;

/// One seed of a restore: sessions pass locks around, and keys change under a cache and a watch.
/// The test calls [#work] before and after the point to which it restores, and [#check] at the end.
public final class RestoreRun implements AutoCloseable {
  private static final int SESSIONS = 3;
  private static final int LOCKS = 3;

  private final String prefix;
  private final Random random;
  private final BlockingClient direct;
  private final FaultyLink link;
  private final Client client;
  private final List<LeaseSession> sessions = new ArrayList<>();
  private final PrefixCache cache;
  private final Watcher watcher;

  /// Who believes that it holds each lock.
  private final Map<String, Holder> holders = new HashMap<>();

  /// The keys that were held at the end of the first [#work]. The restore brings them back.
  private Map<String, Holder> restored;

  private record Holder(LeaseSession session, Ownership ownership) {}

  /// @param direct reaches the member without faults
  public RestoreRun(long seed, int port, BlockingClient direct) throws Exception {
    this.prefix = "seed/" + seed + "/";
    this.random = new Random(new Random(seed).nextLong());
    this.direct = direct;
    this.link = new FaultyLink(port).closingByReset();
    this.client = Client.open(link.url());
    for (int i = 0; i < SESSIONS; i++) {
      sessions.add(client.blocking().session(600));
    }
    cache = client.blocking().cache(key("keys/"), _ -> {});
    watcher =
        client
            .watch()
            .start(
                WatchRequest.of(KeyRange.prefix(key("keys/")))
                    .from(cache.snapshot().revision() + 1));
  }

  private ByteString key(String name) {
    return copyFromUtf8(prefix + name);
  }

  public void work() throws InterruptedException {
    for (int steps = 4 + random.nextInt(12); steps > 0; steps--) {
      ByteString key = key("keys/" + random.nextInt(5));
      switch (random.nextInt(5)) {
        case 0 -> direct.kv().put(key, copyFromUtf8("value " + random.nextInt()));
        case 1 -> direct.kv().delete(DeleteRequest.of(KeyRange.single(key)));
        default -> toggle(prefix + "locks/" + random.nextInt(LOCKS));
      }
    }
    if (restored == null) {
      restored = Map.copyOf(holders);
    }
  }

  private void toggle(String name) throws InterruptedException {
    Holder holder = holders.remove(name);
    if (holder != null) {
      client.blocking().mutex(holder.session, name).unlock();
    } else {
      LeaseSession session = sessions.get(random.nextInt(SESSIONS));
      holders.put(name, new Holder(session, client.blocking().mutex(session, name).lock()));
    }
  }

  /// Lets the cache and the watch see a last write, and slows the link for the restore.
  public void catchUp() throws Exception {
    long last = direct.kv().put(key("keys/last"), ByteString.EMPTY).header().revision();
    while (watcher.nextRevision() <= last) {
      watcher.poll(Duration.ofMillis(10));
    }
    SeedRun.eventually("the cache catches up", () -> cache.snapshot().revision() >= last);
    link.delay(random.nextInt(100), random.nextInt(100));
  }

  /// @param counter counts the situations that the seed has reached, by name
  public void check(Consumer<String> counter) throws Exception {
    for (Map.Entry<String, Holder> lock : restored.entrySet()) {
      if (!lock.getValue().equals(holders.get(lock.getKey()))) {
        counter.accept("revived keys");
        checkRevived(lock.getKey(), lock.getValue());
      }
    }
    for (LeaseSession session : sessions) {
      if (hasLostAKey(session)) {
        counter.accept("lost keys");
        SeedRun.await("a holder is told that its key is gone", session.ended());
      } else {
        assertFalse(session.ended().isDone(), "a session that has its keys lives on");
      }
    }
    SeedRun.eventually(
        "the cache equals the restored store", () -> cache.snapshot().kvs().equals(list("keys/")));
    WatchResponse response;
    do {
      response = SeedRun.await("a watch ends with its history", watcher.next());
    } while (!response.last());
    assertInstanceOf(WatchResponse.Compacted.class, response);
    assertFalse(cache.ended().isDone());
  }

  private boolean hasLostAKey(LeaseSession session) {
    return holders.entrySet().stream()
        .anyMatch(
            lock ->
                lock.getValue().session == session
                    && !lock.getValue().equals(restored.get(lock.getKey())));
  }

  private void checkRevived(String name, Holder former) throws Exception {
    Holder now = holders.get(name);
    // If the session held the lock again, it is told instead, and the key goes with its lease.
    if (now == null || now.session != former.session) {
      SeedRun.eventually(
          "a released key blocks nobody",
          () -> direct.kv().get(former.ownership.key()).kvs().isEmpty());
    }
  }

  private List<KeyValue> list(String folder) throws InterruptedException {
    return direct.kv().get(GetRequest.of(KeyRange.prefix(key(folder)))).kvs();
  }

  @Override
  public void close() throws IOException {
    client.close();
    link.close();
  }
}
