package dev.etcdj.simulation.disaster;

import dev.etcdj.simulation.check.Broken;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/// Runs a scenario for a range of seeds, each seed on one thread, and adds up what happened.
final class SeedRuns {
  private static final long SEEDS_PER_LINE = 250;

  /// What one seed has done.
  ///
  /// @param hash of all events and their times
  /// @param check the one that has failed; null if none has, and so is `report`
  record SeedResult(
      long seed, Map<String, Long> counts, long hash, long cpuNanos, String check, String report) {}

  final Map<String, Long> counts = new TreeMap<>();
  final List<SeedResult> failures = new ArrayList<>();

  private final String prefix;
  private final Consumer<PodWorld> scenario;

  /// @param prefix of the system properties that choose the seeds
  SeedRuns(String prefix, Consumer<PodWorld> scenario) {
    this.prefix = prefix;
    this.scenario = scenario;
  }

  /// Runs the seeds that the system properties choose, and prints the counts.
  ///
  /// @return how many those are
  long runChosen(long defaultCount) {
    long from = Long.getLong(prefix + "From", 1);
    long count = Long.getLong(prefix + "Seeds", defaultCount);
    int mostFailures = Integer.getInteger("mostFailures", 1);
    for (long done = 0; done < count && failures.size() < mostFailures; done += SEEDS_PER_LINE) {
      runRange(from + done, from + Math.min(count, done + SEEDS_PER_LINE) - 1);
    }
    System.out.println(counts);
    return count;
  }

  private void runRange(long first, long last) {
    List<SeedResult> results =
        LongStream.rangeClosed(first, last).parallel().mapToObj(this::run).toList();
    List<SeedResult> failed = results.stream().filter(one -> one.check != null).toList();
    results.forEach(one -> one.counts.forEach((kind, n) -> counts.merge(kind, n, Long::sum)));
    failures.addAll(failed);
    failed.forEach(one -> System.out.println(one.report));
    double millis = results.stream().mapToLong(SeedResult::cpuNanos).average().orElseThrow() / 1e6;
    System.out.printf(
        "%s seeds %d to %d: %.1f ms of CPU each, %d failed%n",
        prefix, first, last, millis, failed.size());
  }

  SeedResult run(long seed) {
    long began = cpuNanos();
    Map<String, Long> happened = new HashMap<>();
    PodWorld world = new PodWorld(seed, happened);
    Broken broken = null;
    try {
      scenario.accept(world);
    } catch (RuntimeException | Error thrown) {
      broken = world.fail(thrown);
    }
    happened.put("simulated seconds", world.time.now() / PodWorld.SECOND);
    return new SeedResult(
        seed,
        happened,
        world.events().hashCode(),
        cpuNanos() - began,
        broken == null ? null : broken.check(),
        broken == null ? null : report(seed, world, broken));
  }

  private static long cpuNanos() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }

  private String report(long seed, PodWorld world, Broken broken) {
    StringWriter report = new StringWriter();
    PrintWriter out = new PrintWriter(report);
    out.printf("-D%sSeeds=1 -D%1$sFrom=%d: %s%n%s%n", prefix, seed, broken.getMessage(), world);
    List<String> events = world.events();
    events.subList(Math.max(0, events.size() - 80), events.size()).forEach(out::println);
    broken.printStackTrace(out);
    return report.toString();
  }

  /// For `MutantTest`, in another class loader: the first seed that fails, its check and its
  /// report; or null.
  String[] firstFailure(long from, long count) {
    return LongStream.range(from, from + count)
        .mapToObj(this::run)
        .filter(one -> one.check != null)
        .map(one -> new String[] {Long.toString(one.seed), one.check, one.report})
        .findFirst()
        .orElse(null);
  }
}
