package dev.etcdj.junit.faults.callers;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.concurrency.Election;
import dev.etcdj.client.concurrency.LeaseSession;
import dev.etcdj.client.concurrency.Mutex;
import dev.etcdj.client.concurrency.Ownership;
import dev.etcdj.client.eventloop.SharedEventLoops;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.proto.status.EtcdException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Takes and releases a lock or a leadership in all the ways that a careless program does. Whenever
/// it believes that it is the holder, its key must be the oldest in the store.
final class LockCaller implements SeedRun.Caller {
  /// The callers move on to a new name, so that a later call does not remove a leftover key.
  private static final int SECONDS_PER_NAME = 3;

  private final SeedRun run;
  private final Client client;
  private final String folder;
  private final boolean election;
  private final long startNanos = System.nanoTime();
  private Random random;
  private LeaseSession session;
  private String name;
  private ByteString value = ByteString.EMPTY;
  private long lastToken;

  LockCaller(SeedRun run, Client client, String folder, boolean election) {
    this.folder = folder;
    this.run = run;
    this.client = client;
    this.election = election;
  }

  @Override
  public void run(Random random) throws Exception {
    this.random = random;
    openSession();
    while (run.faulty()) {
      name =
          run.key(
                  folder
                      + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos)
                          / SECONDS_PER_NAME)
              .toStringUtf8();
      Optional<Ownership> won = acquire();
      if (won.isPresent()) {
        hold(won.get());
      }
      if (session.ended().isDone() || random.nextInt(20) == 0) {
        run.track(session.end());
        openSession();
      } else if (random.nextBoolean()) {
        release();
      } else {
        run.impatiently(release(), random);
      }
    }
    SeedRun.eventually(
        "a session that has unlocked leaves no key",
        () ->
            session.ended().isDone()
                || run.list(run.key(folder)).kvs().stream()
                    .noneMatch(pair -> pair.lease() == session.leaseId()));
  }

  private void openSession() throws Exception {
    long ttlSeconds = random.nextInt(3) == 0 ? 2 : 600;
    session = run.persistently(() -> client.session(ttlSeconds));
    run.track(session.ended());
  }

  private CompletableFuture<Ownership> enter() {
    return run.track(
        election
            ? new Election(session, name).campaign(newValue())
            : new Mutex(session, name).lock());
  }

  private CompletableFuture<ResponseHeader> release() {
    return run.track(
        election ? new Election(session, name).resign() : new Mutex(session, name).unlock());
  }

  private ByteString newValue() {
    value = copyFromUtf8(Long.toHexString(random.nextLong()));
    return value;
  }

  private Optional<Ownership> acquire() throws InterruptedException {
    if (random.nextInt(5) == 0) {
      enter();
      Thread.sleep(random.nextInt(20));
      release();
    }
    return election || random.nextBoolean()
        ? run.impatiently(enter(), random)
        : tryLock(random.nextInt(1_000));
  }

  private Optional<Ownership> tryLock(int millis) throws InterruptedException {
    try {
      return client.blocking().mutex(session, name).tryLock(Duration.ofMillis(millis));
    } catch (EtcdException e) {
      run.checkExpected(e);
      return Optional.empty();
    }
  }

  private void hold(Ownership own) throws Exception {
    run.count("acquisitions");
    assertEquals(
        Optional.of(own.createRevision()),
        oldest(run.contents(copyFromUtf8(name + "/"), own.header().revision()))
            .map(KeyValue::createRevision),
        "a lock has one holder: the oldest key wins");
    assertTrue(own.createRevision() > lastToken, "each acquisition has a greater token");
    lastToken = own.createRevision();
    boolean valueKnown = true;
    if (random.nextBoolean()) {
      if (election) {
        run.track(new Election(session, name).proclaim(newValue()));
        valueKnown =
            run.impatiently(new Election(session, name).proclaim(newValue()), random).isPresent();
      } else {
        tryLock(0);
      }
    }
    Thread.sleep(random.nextInt(random.nextInt(16) == 0 ? 2_000 : 200));
    Optional<KeyValue> holder =
        oldest(run.list(copyFromUtf8(name + "/")).kvs())
            .filter(pair -> pair.createRevision() == own.createRevision());
    if (holder.isEmpty()) {
      awaitDueTimers();
      assertTrue(
          session.ended().isDone(),
          "a lock has one holder: it is kept until the unlock or the session's end");
      run.count("locks lost with their session");
    } else if (valueKnown) {
      assertEquals(value, holder.get().value(), "the leader publishes its last value");
    }
    if (election && random.nextInt(4) == 0) {
      run.track(
          new Election(session, name).proclaim(newValue())); // It must not reach the next term.
    }
  }

  /// A busy machine may run the timer that ends a session late. Netty runs a due task from
  /// another thread ahead of the overdue timers, so each loop schedules the marker itself.
  private static void awaitDueTimers() throws Exception {
    for (var loop : SharedEventLoops.shared()) {
      loop.submit(() -> loop.schedule(() -> {}, 0, TimeUnit.SECONDS)).get().get();
    }
  }

  private static Optional<KeyValue> oldest(List<KeyValue> queue) {
    return queue.stream().min(Comparator.comparingLong(KeyValue::createRevision));
  }
}
