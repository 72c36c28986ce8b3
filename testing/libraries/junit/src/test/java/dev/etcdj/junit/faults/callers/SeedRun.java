package dev.etcdj.junit.faults.callers;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.client.transport.UnknownOutcomeException;
import dev.etcdj.junit.faults.SharedCluster;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.testkit.FaultyLink;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// One seed: its links, its faults and its callers, under a key prefix of their own. The links
/// misbehave for [#FAULT_SECONDS]. After that, all that is pending must come to its end.
public final class SeedRun implements Callable<Void> {
  private static final int FAULT_SECONDS = 10;

  /// How long a check waits for what must happen eventually.
  private static final int PATIENCE_SECONDS = 60;

  final SharedCluster cluster;

  /// Reaches a healthy member without faults. Checks use it.
  final Client direct;

  /// Links that only [LeaseCallers#renewSlowly] delays, and a client behind them.
  final List<FaultyLink> slowLinks = new ArrayList<>();

  final Client slow;

  private final Client shared;
  private final Client second;
  private final String prefix;
  private final Random random;
  private final Consumer<Throwable> violations;
  private final Consumer<String> counter;
  private final List<FaultyLink> links = new ArrayList<>();
  private final Queue<Client> clients = new ConcurrentLinkedQueue<>();
  private final Queue<CompletableFuture<?>> futures = new ConcurrentLinkedQueue<>();
  private volatile boolean faulty = true;

  /// A part of the workload, which runs on its own thread.
  interface Caller {
    void run(Random random) throws Exception;
  }

  /// Connects the clients. If all seeds did so at once, that would use up the time of the faults.
  ///
  /// @param counter counts the situations that the seed has reached, by name
  public SeedRun(
      SharedCluster cluster,
      String name,
      long seed,
      Consumer<Throwable> violations,
      Consumer<String> counter)
      throws Exception {
    this.cluster = cluster;
    this.prefix = name + "/" + seed + "/";
    this.random = new Random(new Random(seed).nextLong());
    this.violations = violations;
    this.counter = counter;
    this.direct = open(ClientConfig.to(cluster.healthyEndpoint()).withCallTimeout(null));
    for (int port : cluster.clientPorts()) {
      links.add(new FaultyLink(port).closingByReset());
      slowLinks.add(new FaultyLink(port).closingByReset());
    }
    this.shared = newClient();
    this.second = newClient();
    this.slow = open(ClientConfig.to(slowLinks.stream().map(FaultyLink::url).toList()));
    for (Client client : clients) {
      persistently(
          () ->
              client
                  .kv()
                  .get(GetRequest.of(KeyRange.single(key("connected"))).withSerializable(true)));
    }
  }

  @Override
  public Void call() throws Exception {
    try {
      runCallers();
    } finally {
      clients.forEach(Client::close);
      for (FaultyLink link : Stream.concat(links.stream(), slowLinks.stream()).toList()) {
        link.close();
      }
    }
    eventually("every future ends", () -> futures.stream().allMatch(CompletableFuture::isDone));
    return null;
  }

  private void runCallers() {
    KeyCallers keys = new KeyCallers(this, shared);
    LeaseCallers leases = new LeaseCallers(this, shared);
    boolean election = random.nextBoolean();
    List<Caller> callers =
        List.of(
            this::injectFaults,
            new LockCaller(this, shared, "locks/", election),
            new LockCaller(this, shared, "locks/", election),
            new LockCaller(this, second, "locks/", election),
            new LockCaller(this, shared, "uncontended/", !election),
            new StandbyCaller(this, shared),
            keys::write,
            keys::watch,
            keys::cache,
            leases::renewSlowly,
            leases::register,
            leases::closeTheClient);
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Caller caller : callers) {
        Random own = new Random(random.nextLong());
        threads.execute(
            () -> {
              try {
                caller.run(own);
              } catch (Exception | Error e) {
                violations.accept(e);
              }
            });
      }
    }
  }

  private void injectFaults(Random random) throws InterruptedException {
    int choices = 10 + random.nextInt(20); // More choices make a calmer seed, which does more.
    for (int millis = 0; millis < FAULT_SECONDS * 1_000; ) {
      int pause = random.nextInt(400);
      millis += pause;
      Thread.sleep(pause);
      FaultyLink link = links.get(random.nextInt(links.size()));
      switch (random.nextInt(choices)) {
        case 0 -> link.delay(random.nextInt(1_500), 0);
        case 1 -> link.delay(0, random.nextInt(1_500));
        case 2 ->
            (random.nextInt(5) == 0 ? links : List.of(link))
                .forEach(each -> each.cut(random.nextInt(3_500)));
        case 3, 4, 5 -> link.reset();
        default -> link.delay(random.nextInt(30), random.nextInt(30));
      }
    }
    links.forEach(link -> link.delay(0, 0));
    faulty = false;
  }

  boolean faulty() {
    return faulty;
  }

  ByteString key(String name) {
    return copyFromUtf8(prefix + name);
  }

  void count(String situation) {
    counter.accept(situation);
  }

  /// Opens a client of all four members, behind the faulty links.
  Client newClient() {
    return open(
        ClientConfig.to(links.stream().map(FaultyLink::url).toList())
            .withCallTimeout(Duration.ofSeconds(2)));
  }

  Client open(ClientConfig config) {
    Client client = Client.open(config);
    clients.add(client);
    return client;
  }

  /// Notes a future that must have ended once the clients are closed.
  <T> CompletableFuture<T> track(CompletableFuture<T> future) {
    futures.add(future);
    return future;
  }

  /// Waits for a random time, and cancels the future after it.
  ///
  /// @return empty unless the call has succeeded
  <T> Optional<T> impatiently(CompletableFuture<T> future, Random random)
      throws InterruptedException {
    try {
      return Futures.await(
          future, Duration.ofMillis(random.nextInt(random.nextInt(4) == 0 ? 20 : 2_500)));
    } catch (EtcdException e) {
      checkExpected(e);
      return Optional.empty();
    }
  }

  /// Repeats a call until it succeeds.
  <T> T persistently(Supplier<CompletableFuture<T>> call) throws Exception {
    AtomicReference<T> result = new AtomicReference<>();
    eventually(
        "a call succeeds",
        () -> {
          try {
            result.set(await("a call ends", call.get()));
            return true;
          } catch (EtcdException e) {
            checkExpected(e);
            return false;
          }
        });
    return result.get();
  }

  /// Rejects the errors that the faults do not explain. A learner's refusal is among them if the
  /// links are fine, which [LeaseCallers#renewSlowly] checks.
  void checkExpected(EtcdException error) {
    if (!Set.of(RpcError.Code.UNAVAILABLE, RpcError.Code.DEADLINE_EXCEEDED).contains(error.code())
        && !(error instanceof UnknownOutcomeException)
        && !error
            .text()
            .matches(
                ".*(session is expired|not leader|lease not found|for learner|proposal dropped)")) {
      throw error;
    }
  }

  static <T> T await(String promise, CompletableFuture<T> future) throws InterruptedException {
    Futures.await(future.thenApply(_ -> true), Duration.ofSeconds(PATIENCE_SECONDS))
        .orElseThrow(() -> new AssertionError(promise));
    return future.join();
  }

  static void eventually(String promise, Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
    while (!condition.call()) {
      assertTrue(System.nanoTime() - deadline < 0, promise);
      Thread.sleep(250);
    }
  }

  GetResponse list(ByteString keys) throws InterruptedException {
    return direct.blocking().kv().get(GetRequest.of(KeyRange.prefix(keys)));
  }

  List<KeyValue> contents(ByteString keys, long revision) throws InterruptedException {
    return cluster.history().contents(keys, revision).stream().map(KeyValue::of).toList();
  }

  List<KeyValue> changes(ByteString keys, long lastRevision) throws InterruptedException {
    return cluster.history().events(keys, lastRevision).stream()
        .map(event -> KeyValue.of(event.getKv()))
        .toList();
  }
}
