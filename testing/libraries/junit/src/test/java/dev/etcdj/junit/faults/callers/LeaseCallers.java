package dev.etcdj.junit.faults.callers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.blocking.BlockingClient;
import dev.etcdj.client.concurrency.LeaderWatch;
import dev.etcdj.client.concurrency.Mutex;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.lease.KeepAlive;
import dev.etcdj.client.lease.KeyRegistration;
import dev.etcdj.client.lease.LeaseKeepAliveResponse;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.junit.faults.SharedCluster;
import dev.etcdj.testkit.FaultyLink;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/// Callers that depend on how long a lease or a client lives.
record LeaseCallers(SeedRun run, Client client) {
  private static final int TTL_SECONDS = 15;

  /// Every voter responds after more than a sixth of the TTL. The learner refuses at once.
  void renewSlowly(Random random) throws Exception {
    List<FaultyLink> links = run.slowLinks;
    long id = run.direct.blocking().lease().grant(TTL_SECONDS).id();
    CompletableFuture<LeaseKeepAliveResponse> renewed = new CompletableFuture<>();
    KeepAlive alive = run.slow.lease().keepAlive(id, renewed::complete);
    Object first =
        SeedRun.await(
            "a keepalive renews or ends", CompletableFuture.anyOf(renewed, alive.ended()));
    assertTrue(renewed.isDone(), "a lease is renewed, and not " + first);
    links
        .subList(0, SharedCluster.VOTERS)
        .forEach(link -> link.delay(0, TTL_SECONDS * 1_000 / 6 + 50 + random.nextInt(200)));
    assertEquals(
        Optional.empty(),
        Futures.await(alive.ended(), Duration.ofSeconds(TTL_SECONDS + 1)),
        "a renewed lease lives");
    links.forEach(link -> link.delay(0, 0));
    checkBadEndpointsCostNothing(
        run.open(ClientConfig.to(links.stream().map(FaultyLink::url).toList())).blocking(), id);
    run.slow.close();
    assertEquals(
        KeepAlive.End.CLOSED, SeedRun.await("a keepalive ends with its client", alive.ended()));
  }

  /// One of the endpoints is the learner, and one is cut off. No call may fail.
  private void checkBadEndpointsCostNothing(BlockingClient etcd, long lease)
      throws InterruptedException {
    GetRequest get = GetRequest.of(KeyRange.single(run.key("leased")));
    etcd.lease().keepAliveOnce(lease);
    for (int version = 1; version <= 2; version++) {
      etcd.kv().put(PutRequest.of(run.key("leased"), ByteString.EMPTY).withLease(lease));
      assertEquals(version, etcd.kv().getStreamed(get).kvs().getFirst().version());
    }
  }

  void register(Random random) throws Exception {
    ByteString key = run.key("registered");
    KeyRegistration registration = run.persistently(() -> client.lease().register(key, key, 3));
    while (run.faulty()) {
      for (KeyValue pair : run.list(key).kvs()) {
        if (random.nextInt(3) == 0) {
          run.direct.kv().delete(DeleteRequest.of(KeyRange.single(key))).get();
        } else {
          run.direct.lease().revoke(pair.lease()).exceptionally(_ -> null).get();
          run.count("revoked registrations");
        }
      }
      Thread.sleep(random.nextInt(4_000));
    }
    SeedRun.eventually("a registration puts its key back", () -> run.list(key).count() == 1);
    assertFalse(registration.ended().isDone());
    registration.close();
    SeedRun.eventually("a closed registration leaves no key", () -> run.list(key).count() == 0);
  }

  void closeTheClient(Random random) throws Exception {
    Thread.sleep(random.nextInt(8_000));
    ByteString key = run.key("closing");
    try (Client closing = run.newClient()) {
      for (int i = 0; i < 2; i++) {
        run.track(
            closing
                .session(600)
                .thenCompose(
                    session -> new Mutex(session, key).lock().thenCompose(_ -> session.ended())));
      }
      run.track(closing.watch().start(WatchRequest.of(KeyRange.single(run.key("silent")))).next());
      run.track(new LeaderWatch(closing.kv(), closing.watch(), run.key("silent")).next());
      run.track(closing.watch().cache(key, _ -> {}).thenCompose(cache -> cache.ended()));
      run.track(
          closing
              .lease()
              .register(key, key, 600)
              .thenCompose(registration -> registration.ended()));
      Thread.sleep(random.nextInt(random.nextBoolean() ? 100 : 2_000));
    }
  }
}
