package dev.etcdj.simulation.disaster;

import dev.etcdj.simulation.check.Broken;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Runs a scenario for a range of seeds, and adds up what happened.
final class SeedRuns {
  private static final long SEEDS_PER_LINE = 250;

  /// A seed in which a check has failed.
  record Failure(long seed, String check, String report) {}

  final Map<String, Long> counts = new TreeMap<>();
  final List<Failure> failures = new ArrayList<>();

  /// Of all events and their times.
  long hash;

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
      long first = from + done;
      long seeds = Math.min(SEEDS_PER_LINE, count - done);
      int known = failures.size();
      long began = cpuNanos();
      run(first, seeds, mostFailures);
      failures.subList(known, failures.size()).forEach(one -> System.out.println(one.report));
      System.out.printf(
          "%s seeds %d to %d: %.1f ms of CPU each, %d failed%n",
          prefix,
          first,
          first + seeds - 1,
          (cpuNanos() - began) / 1e6 / seeds,
          failures.size() - known);
    }
    System.out.println(counts);
    return count;
  }

  private static long cpuNanos() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }

  SeedRuns run(long from, long count, int mostFailures) {
    for (long seed = from; seed < from + count && failures.size() < mostFailures; seed++) {
      PodWorld world = new PodWorld(seed, counts);
      try {
        scenario.accept(world);
      } catch (RuntimeException | Error thrown) {
        failures.add(failure(seed, world, world.fail(thrown)));
      }
      hash = 31 * hash + world.events().hashCode();
      counts.merge("simulated seconds", world.time.now() / PodWorld.SECOND, Long::sum);
    }
    return this;
  }

  private Failure failure(long seed, PodWorld world, Broken broken) {
    StringWriter report = new StringWriter();
    PrintWriter out = new PrintWriter(report);
    out.printf("-D%sSeeds=1 -D%1$sFrom=%d: %s%n%s%n", prefix, seed, broken.getMessage(), world);
    List<String> events = world.events();
    events.subList(Math.max(0, events.size() - 60), events.size()).forEach(out::println);
    broken.printStackTrace(out);
    return new Failure(seed, broken.check(), report.toString());
  }

  /// For `MutantTest`, in another class loader: the seed, the check and the report; or null.
  String[] firstFailure() {
    return failures.stream()
        .map(first -> new String[] {Long.toString(first.seed), first.check, first.report})
        .findFirst()
        .orElse(null);
  }
}
