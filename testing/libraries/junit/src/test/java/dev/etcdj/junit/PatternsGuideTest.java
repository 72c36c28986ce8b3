package dev.etcdj.junit;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.blocking.BlockingClient;
import dev.etcdj.client.concurrency.LeaderWatch;
import dev.etcdj.client.concurrency.LeaseSession;
import dev.etcdj.client.concurrency.Ownership;
import dev.etcdj.client.kv.Compare;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.Op;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.kv.TxnRequest;
import dev.etcdj.client.lease.KeepAlive;
import dev.etcdj.client.lease.KeyRegistration;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.client.watch.Event;
import dev.etcdj.client.watch.PrefixCache;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.client.watch.Watcher;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.embed.MovableClock;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: what `docs/patterns.md` shows works, also when the lock is lost or history compacted.
@EmbeddedEtcd(scope = EmbeddedEtcd.Scope.METHOD)
@Timeout(120)
class PatternsGuideTest {
  private final ByteString address = copyFromUtf8("10.0.0.1");
  private final Set<String> mirrored = new HashSet<>();
  private final BlockingQueue<Event> changes = new LinkedBlockingQueue<>();
  private final Client client;
  private final BlockingClient etcd;
  private final MovableClock clock;
  private boolean paused;

  PatternsGuideTest(Client client, MovableClock clock) {
    this.client = client;
    this.etcd = client.blocking();
    this.clock = clock;
  }

  @Test
  void everySnippetIsRun() throws IOException {
    Snippets.assertRun("docs/patterns.md", getClass());
  }

  @Test
  void aKeyEndsWithItsLease() throws Exception {
    try (KeepAlive alive = etcd.lease().grantAndKeepAlive(30, renewal -> {})) {
      etcd.kv().put(PutRequest.of(copyFromUtf8("services/a"), address).withLease(alive.id()));
      serveUntil(alive.ended());
    }
    while (etcd.kv().get(copyFromUtf8("services/a")).count() > 0) {
      clock.advance(Duration.ofMinutes(1)); // a last renewal may be under way
    }
  }

  private void serveUntil(CompletableFuture<?> ended) throws InterruptedException {
    assertEquals(1, etcd.kv().get(copyFromUtf8("services/a")).count());
    assertFalse(ended.isDone());
  }

  @Test
  void aCacheSeesARegistrationComeAndGo() throws Exception {
    try (PrefixCache services = etcd.cache(copyFromUtf8("services/"), changes::addAll)) {
      routeTo(services);
    }
  }

  private void routeTo(PrefixCache services) throws InterruptedException {
    ByteString key = copyFromUtf8("services/a");
    try (KeyRegistration registration = etcd.lease().register(key, address, 30)) {
      serveUntil(registration.ended());
    }
    assertEquals(address, changes.take().kv().value());
    assertEquals(address, changes.take().prevKv().value());
    assertEquals(Optional.empty(), services.get(key));
  }

  @Test
  void aCacheListsSeveralPagesAndReportsAListenerThatThrows() throws Exception {
    for (int batch = 0; batch < 11; batch++) {
      List<Op> puts = new ArrayList<>();
      for (int i = 0; i < 100; i++) {
        puts.add(PutRequest.of(copyFromUtf8(batch + "/" + i), address));
      }
      etcd.kv().txn(new TxnRequest(List.of(), puts, List.of()));
    }
    BlockingQueue<Event> limited = new LinkedBlockingQueue<>(1_100);
    try (PrefixCache all = etcd.cache(ByteString.EMPTY, limited::addAll)) {
      assertEquals(etcd.kv().get(GetRequest.of(KeyRange.all())).kvs(), all.snapshot().kvs());
      etcd.kv().put(address, address);
      EtcdException error = assertThrows(EtcdException.class, () -> Futures.await(all.ended()));
      assertInstanceOf(IllegalStateException.class, error.getCause());
    }
  }

  @Test
  void aHolderThatHasLostTheLockWritesNothing() throws Exception {
    assertTrue(report());
    paused = true;
    assertFalse(report());
    assertEquals(1, etcd.kv().get(copyFromUtf8("report")).kvs().getFirst().version());
  }

  private boolean report() throws InterruptedException {
    try (LeaseSession session = etcd.session(30)) {
      Ownership lock = etcd.mutex(session, "locks/report").lock();
      PutRequest result = PutRequest.of(copyFromUtf8("report"), computeReport());
      var fenced = new TxnRequest(List.of(lock.held()), List.of(result), List.of());
      return etcd.kv().txn(fenced).succeeded();
    }
  }

  private ByteString computeReport() throws InterruptedException {
    if (paused) {
      etcd.lease().revoke(etcd.lease().list().ids().getFirst());
    }
    return copyFromUtf8("done");
  }

  @Test
  void theLeaderIsFound() throws Exception {
    try (LeaseSession session = etcd.session(30)) {
      Ownership leadership = etcd.election(session, "scheduler").campaign(address);
      leadUntil(session.ended(), leadership.held());
    }
  }

  private void leadUntil(CompletableFuture<KeepAlive.End> ended, Compare fence)
      throws InterruptedException {
    assertFalse(ended.isDone());
    assertTrue(etcd.kv().txn(new TxnRequest(List.of(fence), List.of(), List.of())).succeeded());
    assertEquals(address, leader());
  }

  private ByteString leader() throws InterruptedException {
    try (LeaderWatch leaders = etcd.leaders("scheduler")) {
      return leaders.take().kvs().getFirst().value();
    }
  }

  @Test
  void aMirrorRecoversFromACompaction() throws Exception {
    assertInstanceOf(WatchResponse.Closed.class, mirror(KeyRange.all()));
    assertEquals(Set.of("a", "b", "c"), mirrored);
  }

  private WatchResponse mirror(KeyRange range) throws InterruptedException {
    while (true) {
      GetResponse all = etcd.kv().get(GetRequest.of(range));
      replaceAll(all.kvs());
      WatchResponse response;
      try (Watcher watcher = etcd.watch(WatchRequest.of(range).from(all.header().revision() + 1))) {
        while (!(response = watcher.take()).last()) {
          if (response instanceof WatchResponse.Events changes) {
            changes.events().forEach(this::apply);
          }
        }
      }
      if (!(response instanceof WatchResponse.Compacted)) {
        return response; // Refused, Failed or Closed
      }
    }
  }

  /// Also writes between the read and the watch, the first time with a compaction.
  private void replaceAll(List<KeyValue> pairs) throws InterruptedException {
    mirrored.clear();
    pairs.forEach(pair -> mirrored.add(pair.key().toStringUtf8()));
    if (pairs.isEmpty()) {
      etcd.kv().put(copyFromUtf8("a"), address);
      etcd.kv().compact(etcd.kv().put(copyFromUtf8("b"), address).header().revision(), true);
    } else {
      etcd.kv().put(copyFromUtf8("c"), address);
    }
  }

  private void apply(Event event) {
    mirrored.add(event.kv().key().toStringUtf8());
    client.close();
  }
}
