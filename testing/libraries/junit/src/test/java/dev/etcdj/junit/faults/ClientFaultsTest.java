package dev.etcdj.junit.faults;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.blocking.BlockingKv;
import dev.etcdj.client.eventloop.SharedEventLoops;
import dev.etcdj.junit.faults.callers.RestoreRun;
import dev.etcdj.junit.faults.callers.SeedRun;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: sessions, locks, elections, watchers, caches and registrations keep the promises of
/// their Javadoc, no write is applied twice, and every future ends.
///
/// Method: many seeds run at once on one embedded cluster, which has a learner, compacts all the
/// time, and loses a follower. Each seed has its own faulty links and callers; see [SeedRun].
/// Other seeds go through each kind of restore on a member of their own.
///
/// `-Dseeds=N -Dseed=FIRST` chooses the seeds, and `-DseedsAtOnce=N` the load. A seed fixes the
/// faults and the callers' choices, but not the order of threads, so a replay may need several
/// runs. The leases need CPU time: on a busy machine, run fewer seeds at once.
@EnabledIfSystemProperty(
    named = "slow",
    matches = ".*",
    disabledReason = "one of the longer suites: ask for it with -Dslow")
class ClientFaultsTest {
  private static final int SEEDS_AT_ONCE = Integer.getInteger("seedsAtOnce", 20);
  private static final int MAX_PLANTED_SEEDS = 500;
  private static final int COMPACTION_MILLIS = 1_000;
  private static final int CUT_OFF_AFTER_COMPACTIONS = 5;
  private static final int PLANTED_COMPACTIONS = 25;
  private static final int MAX_COMPACTIONS = 300;

  private final AtomicLong maxLoopWaitMillis = new AtomicLong();
  private final Queue<Violation> violations = new ConcurrentLinkedQueue<>();
  private final Map<String, Integer> counts = new ConcurrentHashMap<>();

  /// @param client names the client that `loader` loads
  private record Seed(String client, ClassLoader loader, long number) {}

  private record Violation(Seed seed, Throwable cause) {}

  @Test
  void theClientKeepsItsPromises() throws Exception {
    long first = Long.getLong("seed", 1);
    long end =
        first + Long.getLong("seeds", System.getProperty("seed") == null ? SEEDS_AT_ONCE : 1);
    for (long from = first; from < end; ) {
      // The first seed runs alone, because loading the classes stalls the shared event loops.
      long to = Math.min(end, from + (from == first ? 1 : SEEDS_AT_ONCE));
      run(
          LongStream.range(from, to)
              .mapToObj(number -> new Seed("client", getClass().getClassLoader(), number))
              .toList(),
          _ -> false);
      assertAll(
          "the longest wait for an event loop was " + maxLoopWaitMillis + " ms",
          violations.stream()
              .map(
                  found ->
                      () -> {
                        throw new AssertionError(
                            "-Dseed=" + found.seed.number + ": " + found.cause, found.cause);
                      }));
      System.out.println(
          (to - first)
              + " seeds reached "
              + new TreeMap<>(counts)
              + ", and waited up to "
              + maxLoopWaitMillis
              + " ms for an event loop");
      from = to;
    }
    if (end - first >= 20) {
      assertTrue(
          counts
              .keySet()
              .containsAll(
                  List.of(
                      "acquisitions",
                      "acknowledged writes",
                      "unknown outcomes",
                      "compacted watches",
                      "revoked registrations")),
          counts::toString);
    }
  }

  /// The seeds of a batch share one member and its restore; see [RestoreRun].
  @Test
  void theClientFollowsARestore(@TempDir Path folder) throws Exception {
    long first = Long.getLong("seed", 1);
    long end =
        first + Long.getLong("seeds", System.getProperty("seed") == null ? SEEDS_AT_ONCE : 1);
    for (long from = first; from < end; from += SEEDS_AT_ONCE) {
      for (RestoredMember.Kind kind : RestoredMember.Kind.values()) {
        try (RestoredMember member = new RestoredMember(folder.resolve(from + "-" + kind))) {
          restore(member, kind, from, Math.min(end, from + SEEDS_AT_ONCE));
        }
      }
    }
    System.out.println((end - first) + " seeds reached " + new TreeMap<>(counts));
    if (end - first >= 20) {
      assertEquals(Set.of("lost keys", "revived keys"), counts.keySet());
    }
  }

  private void restore(RestoredMember member, RestoredMember.Kind kind, long from, long to)
      throws Exception {
    Map<Long, RestoreRun> runs = new TreeMap<>();
    try (Client direct = Client.open(member.endpoint())) {
      BlockingKv kv = direct.blocking().kv();
      ByteString key = ByteString.copyFromUtf8("other");
      for (long seed = from; seed < to; seed++) {
        runs.put(seed, new RestoreRun(seed, member.port(), direct.blocking()));
        runs.get(seed).work();
      }
      long point = kv.put(key, key).header().revision();
      // The checks' own writes must not take the new history past the revisions that clients know.
      for (int i = 0; i < 10 * runs.size(); i++) {
        kv.put(key, key);
      }
      for (RestoreRun run : runs.values()) {
        run.work();
        run.catchUp();
      }
      member.restore(point, kind);
      for (Map.Entry<Long, RestoreRun> run : runs.entrySet()) {
        assertDoesNotThrow(
            () -> run.getValue().check(situation -> counts.merge(situation, 1, Integer::sum)),
            "-Dseed=" + run.getKey() + ", " + kind);
      }
    } finally {
      for (RestoreRun run : runs.values()) {
        run.close();
      }
    }
  }

  @Test
  void plantedFaultsAreFound(@TempDir Path folder) throws Exception {
    Map<PlantedFault, ClassLoader> hidden = new TreeMap<>();
    for (PlantedFault fault : PlantedFault.values()) {
      hidden.put(fault, fault.load(folder.resolve(fault.name())));
    }
    long next = 1;
    while (!hidden.isEmpty()) {
      assertTrue(next < MAX_PLANTED_SEEDS, "no seed finds " + hidden.keySet());
      List<Seed> seeds = new ArrayList<>();
      while (seeds.size() < SEEDS_AT_ONCE) {
        long number = next++;
        hidden.forEach((fault, loader) -> seeds.add(new Seed(fault.name(), loader, number)));
      }
      // A faulty client may also hang, and the test need not wait for that verdict.
      run(
          seeds,
          compactions ->
              compactions > PLANTED_COMPACTIONS
                  || hidden.keySet().stream().allMatch(this::isFound));
      hidden.keySet().removeIf(this::isFound);
      System.out.println("not found by the seeds before " + next + ": " + hidden.keySet());
    }
  }

  private boolean isFound(PlantedFault fault) {
    return violations.stream()
        .anyMatch(
            found ->
                found.seed.client.equals(fault.name())
                    && String.valueOf(found.cause.getMessage()).startsWith(fault.check));
  }

  /// @param stopEarly gets the number of compactions so far
  private void run(List<Seed> seeds, IntPredicate stopEarly) throws Exception {
    try (SharedCluster cluster = new SharedCluster();
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Runnable> runs = new ArrayList<>();
      for (Seed seed : seeds) {
        runs.add(connect(seed, cluster));
      }
      runs.forEach(threads::execute);
      threads.shutdown();
      try {
        for (int i = 1;
            !threads.awaitTermination(COMPACTION_MILLIS, TimeUnit.MILLISECONDS)
                && !stopEarly.test(i);
            i++) {
          assertTrue(i < MAX_COMPACTIONS, () -> "a caller hangs after " + violations);
          cluster.compact();
          measureLoopWait();
          if (i == CUT_OFF_AFTER_COMPACTIONS) {
            cluster.cutOffAFollower();
          }
        }
      } finally {
        threads.shutdownNow();
      }
    }
  }

  /// A wait of seconds shows that the machine is too busy to renew the leases.
  private void measureLoopWait() {
    long startNanos = System.nanoTime();
    for (Executor loop : SharedEventLoops.shared()) {
      loop.execute(
          () ->
              maxLoopWaitMillis.accumulateAndGet(
                  TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos), Math::max));
    }
  }

  private Runnable connect(Seed seed, SharedCluster cluster) throws Exception {
    Consumer<Throwable> report = cause -> violations.add(new Violation(seed, cause));
    Consumer<String> counter = situation -> counts.merge(situation, 1, Integer::sum);
    Object run =
        seed.loader
            .loadClass(SeedRun.class.getName())
            .getConstructors()[0]
            .newInstance(cluster, seed.client, seed.number, report, counter);
    return () -> {
      try {
        ((Callable<?>) run).call();
      } catch (Exception | Error e) {
        report.accept(e);
      }
    };
  }
}
