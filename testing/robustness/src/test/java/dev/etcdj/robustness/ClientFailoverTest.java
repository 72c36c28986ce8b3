package dev.etcdj.robustness;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.blocking.BlockingMutex;
import dev.etcdj.client.concurrency.LeaseSession;
import dev.etcdj.client.concurrency.Ownership;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.lease.KeepAlive;
import dev.etcdj.client.transport.UnknownOutcomeException;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.client.watch.Watcher;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.testkit.MemberProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: when the leader is killed, paused or restarted, the Java client applies no write
/// twice, gives each event once, gives a lock to one holder and renews its leases. Closed clients
/// leave no thread behind.
///
/// Method: clients of three member processes work through each fault. What they were told is
/// compared with the store's history. `ClientFaultsTest` has the faults of links and followers.
@Slow
class ClientFailoverTest {
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final int TTL_SECONDS = 30;
  private static final long PAUSE_MILLIS = 50;
  private static final long REFUSED = -1;
  private static final long UNKNOWN = 0;
  private static final String LOCK = "test/lock";
  private static final ByteString LEASED = copyFromUtf8("test/leased");

  private final Queue<Write> writes = new ConcurrentLinkedQueue<>();
  private final Queue<Ownership> locks = new ConcurrentLinkedQueue<>();
  private final Queue<Long> renewals = new ConcurrentLinkedQueue<>();
  private final List<Future<?>> callers = new ArrayList<>();
  private volatile boolean stopping;

  /// @param revision that of the response, or [#REFUSED] or [#UNKNOWN]
  private record Write(ByteString value, long revision) {}

  private interface Action {
    void on(MemberProcess member) throws Exception;
  }

  @Test
  @Timeout(600)
  void theClientKeepsItsPromises(@TempDir Path folder) throws Exception {
    Set<Thread> before = Thread.getAllStackTraces().keySet();
    try (ProcessCluster cluster = new ProcessCluster(folder, 3)) {
      cluster.start();
      // Each member is the first endpoint of one client, so that every fault meets some streams.
      try (Client a = open(cluster, 0);
          Client b = open(cluster, 1);
          Client c = open(cluster, 2)) {
        List<Client> clients = List.of(a, b, c);
        WatchRequest all = WatchRequest.of(KeyRange.prefix(copyFromUtf8("test/"))).from(1);
        List<Watcher> watchers =
            clients.stream()
                .map(client -> client.watch().start(all.withBufferedResponses(100_000)))
                .toList();
        workThroughFaults(cluster, clients);
        List<KeyValue> history = history(cluster);
        checkWrites(history);
        checkLocks(history);
        for (Watcher watcher : watchers) {
          checkEvents(watcher, history);
        }
      }
    }
    // The JVM keeps at most two event loops for its next client.
    await(
        "the threads of closed clients end",
        () -> {
          List<String> left =
              Thread.getAllStackTraces().keySet().stream()
                  .filter(thread -> !before.contains(thread))
                  .map(Thread::getName)
                  .filter(name -> name.matches("(etcd-client|grpc|globalEventExecutor|nio).*"))
                  .toList();
          return left.size() <= 2
              && left.stream().allMatch(name -> name.startsWith("etcd-client-"));
        });
  }

  private static Client open(ProcessCluster cluster, int first) {
    List<String> endpoints =
        IntStream.range(first, first + 3)
            .mapToObj(i -> cluster.member(i % 3).spec().clientUrl())
            .toList();
    return Client.open(
        ClientConfig.builder().endpoints(endpoints).callTimeout(Duration.ofSeconds(5)).build());
  }

  private void workThroughFaults(ProcessCluster cluster, List<Client> clients) throws Exception {
    List<LeaseSession> sessions = new ArrayList<>();
    for (Client client : clients) {
      sessions.add(client.blocking().session(TTL_SECONDS));
    }
    // This lease is short, so it is renewed often, and a fault may end it.
    Client holder = clients.getFirst();
    long lease = holder.blocking().lease().grant(5).id();
    holder.blocking().kv().put(PutRequest.of(LEASED, LEASED).withLease(lease));
    try (KeepAlive _ =
            holder.lease().keepAlive(lease, renewed -> renewals.add(renewed.header().revision()));
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < clients.size(); i++) {
        Client client = clients.get(i);
        String key = "test/writer" + i;
        BlockingMutex mutex = client.blocking().mutex(sessions.get(i), LOCK);
        callers.add(threads.submit(() -> write(client, key)));
        callers.add(threads.submit(() -> contend(mutex)));
      }
      try {
        failTheLeader(cluster, MemberProcess::kill, MemberProcess::start);
        failTheLeader(cluster, MemberProcess::pause, MemberProcess::resume);
        failTheLeader(cluster, MemberProcess::terminate, MemberProcess::start);
        stopping = true;
        for (Future<?> caller : callers) {
          caller.get();
        }
      } finally {
        threads.shutdownNow();
      }
    }
    sessions.forEach(session -> assertFalse(session.ended().isDone(), "a renewed lease lives"));
    await(
        "a lease without keepalives ends",
        () -> holder.blocking().lease().timeToLive(lease, false).ttlSeconds() < 0);
  }

  private void failTheLeader(ProcessCluster cluster, Action fault, Action repair) throws Exception {
    awaitProgress();
    int leader = cluster.leader();
    fault.on(cluster.member(leader));
    await("another member leads", () -> cluster.leader() != leader);
    awaitProgress();
    repair.on(cluster.member(leader));
    cluster.awaitHealthy();
    cluster.reconnect();
  }

  private void awaitProgress() throws Exception {
    long enoughWrites = acknowledgedWrites() + 15;
    int enoughLocks = locks.size() + 4;
    await(
        "the clients are served",
        () -> {
          for (Future<?> caller : callers) {
            if (caller.isDone()) {
              caller.get();
            }
          }
          return acknowledgedWrites() >= enoughWrites && locks.size() >= enoughLocks;
        });
  }

  private long acknowledgedWrites() {
    return writes.stream().filter(write -> write.revision > 0).count();
  }

  private Void write(Client client, String key) throws InterruptedException {
    for (int i = 0; !stopping; i++) {
      ByteString value = copyFromUtf8(key + "/" + i);
      long revision;
      try {
        revision = client.blocking().kv().put(copyFromUtf8(key), value).header().revision();
      } catch (EtcdException e) {
        revision = e instanceof UnknownOutcomeException ? UNKNOWN : REFUSED;
      }
      writes.add(new Write(value, revision));
      Thread.sleep(PAUSE_MILLIS);
    }
    return null;
  }

  /// After an error the session may hold the lock, so it goes on until it has unlocked.
  private Void contend(BlockingMutex mutex) throws InterruptedException {
    for (boolean unlocked = true; !stopping || !unlocked; Thread.sleep(PAUSE_MILLIS)) {
      try {
        unlocked = false;
        locks.add(mutex.lock());
        Thread.sleep(PAUSE_MILLIS);
        mutex.unlock();
        unlocked = true;
      } catch (EtcdException e) {
        if (!(e instanceof UnknownOutcomeException)
            && e.code() != RpcError.Code.UNAVAILABLE
            && e.code() != RpcError.Code.DEADLINE_EXCEEDED
            && !e.text().equals(RpcError.PROPOSAL_DROPPED.text())) {
          throw e;
        }
      }
    }
    return null;
  }

  /// Returns every change of the store, read without the client under test. A delete has version 0.
  private static List<KeyValue> history(ProcessCluster cluster) throws Exception {
    long revision = cluster.revision(0);
    cluster.compareMembers(revision);
    History history = new History();
    try (Follower follower = new Follower(cluster, history)) {
      follower.await(revision, PATIENCE);
    }
    return history.events().stream().map(event -> KeyValue.of(event.getKv())).toList();
  }

  private void checkWrites(List<KeyValue> history) {
    Map<ByteString, List<Long>> applied = new HashMap<>();
    for (KeyValue change : history) {
      applied.computeIfAbsent(change.value(), _ -> new ArrayList<>()).add(change.modRevision());
    }
    for (Write write : writes) {
      List<Long> revisions = applied.getOrDefault(write.value, List.of());
      if (write.revision > 0) {
        assertEquals(List.of(write.revision), revisions, write::toString);
      } else {
        assertTrue(
            revisions.size() <= (write.revision == UNKNOWN ? 1 : 0), write + " " + revisions);
      }
    }
    KeyValue leased = history.stream().filter(kv -> kv.key().equals(LEASED)).toList().getLast();
    assertEquals(0, leased.version(), "the key ends with its lease");
    assertFalse(renewals.isEmpty());
    renewals.forEach(
        revision -> assertTrue(revision < leased.modRevision(), "no renewal follows the end"));
  }

  /// At the revision of its response, the holder's key is the oldest.
  private void checkLocks(List<KeyValue> history) {
    List<KeyValue> changes =
        history.stream().filter(kv -> kv.key().startsWith(copyFromUtf8(LOCK))).toList();
    for (Ownership lock : locks) {
      Map<ByteString, Long> created = new HashMap<>();
      changes.stream()
          .takeWhile(kv -> kv.modRevision() <= lock.header().revision())
          .forEach(kv -> created.put(kv.key(), kv.createRevision()));
      long oldest = created.values().stream().filter(at -> at > 0).min(Long::compare).orElse(0L);
      assertEquals(lock.createRevision(), oldest, lock::toString);
    }
  }

  private static void checkEvents(Watcher watcher, List<KeyValue> history) throws Exception {
    List<KeyValue> seen = new ArrayList<>();
    while (seen.size() < history.size()) {
      assertInstanceOf(WatchResponse.Events.class, watcher.poll(PATIENCE).orElseThrow())
          .events()
          .forEach(event -> seen.add(event.kv()));
    }
    assertEquals(history, seen);
  }

  private static void await(String promise, Callable<Boolean> condition) throws Exception {
    long end = System.nanoTime() + PATIENCE.toNanos();
    while (!condition.call()) {
      assertTrue(System.nanoTime() - end < 0, promise);
      Thread.sleep(100);
    }
  }
}
