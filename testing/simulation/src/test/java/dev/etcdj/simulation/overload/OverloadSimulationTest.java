package dev.etcdj.simulation.overload;

import static dev.etcdj.simulation.overload.ModelMember.MILLI;
import static dev.etcdj.simulation.overload.ModelMember.SECOND;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.etcdj.server.admission.Window;
import dev.etcdj.simulation.world.Timeline;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Guarantee: beside each neighbour, on one member and on three,
///
/// - `fair`: no write of a flow below its share is refused, or waits half a second;
/// - `capacity`: the busiest member uses at least 90 % of its CPU;
/// - `steady`: the neighbour's writes in each half second are within a quarter of their mean;
/// - `lag`: the events of clients that read are at most half a second late;
/// - `shares`: sibling floods get the same cost through, within a fifth.
///
/// Method: a quiet control plane writes throughout. The neighbour starts at once, and all checks
/// but `fair` begin after a warm-up. `-Dseed=` replays a run, and `-Dverbose` prints its figures.
class OverloadSimulationTest {
  private static final long SEED = Long.getLong("seed", 1);
  private static final long PERIOD_NANOS = SECOND / 2;
  private static final int PERIODS = 4;

  enum Neighbour {
    /// In 1,000 namespaces, and with more requests than the memory for waiting holds.
    RUNAWAY_OPERATOR,
    /// Two floods whose values and numbers of clients differ tenfold.
    TWO_FLOODS,
    /// A thousand watchers on the last member get every write, which come through the others.
    FAN_OUT,
    /// The only watcher of a flood has a slow client.
    SLOW_READER,
    /// Pods and node leases together ask for twice the capacity.
    OWN_LOAD,
    /// A flood without watchers fills slow event loops, so that the watchers of pods are late.
    BUSY_LOOPS
  }

  @ParameterizedTest
  @EnumSource
  void theNeighbourPays(Neighbour neighbour) {
    for (int members : new int[] {1, 3}) {
      String[] failure = new Run(neighbour, members, SEED).failure();
      assertNull(failure, () -> String.join(": ", failure));
    }
  }

  /// For `MutantTest`. A fault that two seeds miss would be missed by more.
  ///
  /// @return seed, check and message; null if all checks hold
  static String[] firstFailure(long from, long count) {
    for (long seed = from; seed < from + Math.min(count, 2); seed++) {
      for (Neighbour neighbour : Neighbour.values()) {
        for (int members : new int[] {1, 3}) {
          String[] failure = new Run(neighbour, members, seed).failure();
          if (failure != null) {
            return failure;
          }
        }
      }
    }
    return null;
  }

  private static final class Run {
    private final Timeline time = new Timeline();
    private final List<ModelMember> cluster = new ArrayList<>();
    private final List<Writers> quiet = new ArrayList<>();
    private final List<Writers> loud = new ArrayList<>();
    private final List<Watchers> reading = new ArrayList<>();
    private final Neighbour neighbour;
    private final long seed;
    private final long warmUpNanos;
    private final SplittableRandom random;

    Run(Neighbour neighbour, int members, long seed) {
      this.neighbour = neighbour;
      this.seed = seed;
      // The writes that come before a fan-out is known leave a backlog. On busy loops, the backlog
      // takes a while to fill the window.
      this.warmUpNanos =
          neighbour == Neighbour.FAN_OUT || neighbour == Neighbour.BUSY_LOOPS ? 3 * SECOND : SECOND;
      this.random = new SplittableRandom(seed);
      for (int i = 0; i < members; i++) {
        new ModelMember(time, cluster, 384 << 20);
      }
      for (int apiServer = 0; apiServer < 3; apiServer++) {
        ModelMember member = cluster.get(apiServer % members);
        reading.add(new Watchers(time, member, "/registry/pods/", 1, 0));
        reading.add(new Watchers(time, member, "/registry/leases/", 1, 0));
      }
      quiet.add(writers("/registry/leases/kube-system/", 1, 500).atRate(5));
      quiet.add(writers("/registry/events/", 5, 1_000).atRate(60));
      // Each is larger than its flow's share, so it has to wait.
      quiet.add(writers("/registry/secrets/", 1, 1_000_000).atRate(1));
      if (neighbour != Neighbour.OWN_LOAD) {
        quiet.add(writers("/registry/pods/", 5, 10_000).atRate(140));
        quiet.add(writers("/registry/leases/kube-node-lease/", 1, 900).atRate(100));
      }
      startNeighbour(members);
    }

    private void startNeighbour(int members) {
      switch (neighbour) {
        case RUNAWAY_OPERATOR ->
            loud.add(writers("/registry/example.org/", 1_000, 10_000).flood(1_400 * members));
        case BUSY_LOOPS -> {
          cluster.forEach(member -> member.loopSlowdown = 6);
          quiet.add(writers("/registry/pods/", 5, 10_000).connections(10).atRate(260));
          loud.add(writers("/registry/example.org/", 1, 10_000).connections(20).flood(1_200));
        }
        case TWO_FLOODS -> {
          loud.add(writers("/large/", 1, 50_000).flood(30 * members));
          loud.add(writers("/small/", 100, 5_000).flood(300 * members));
        }
        case FAN_OUT -> {
          reading.add(new Watchers(time, cluster.getLast(), "/other/", 1_000, 0));
          List<ModelMember> others = cluster.subList(0, Math.max(1, members - 1));
          loud.add(new Writers(time, random.split(), others, "/other/", 1, 200).flood(16));
        }
        case SLOW_READER -> {
          new Watchers(time, cluster.getLast(), "/other/", 1, 100);
          loud.add(writers("/other/", 1, 50_000).flood(64));
        }
        case OWN_LOAD -> {
          loud.add(writers("/registry/pods/", 50, 10_000).atRate(4_000));
          loud.add(writers("/registry/leases/kube-node-lease/", 1, 900).atRate(7_000));
        }
      }
    }

    private Writers writers(String prefix, int namespaces, int bytes) {
      return new Writers(time, random.split(), cluster, prefix, namespaces, bytes);
    }

    private void runUntil(long nanos) {
      while (time.now() < nanos) {
        time.step();
      }
    }

    String[] failure() {
      runUntil(warmUpNanos);
      cluster.forEach(member -> member.busyNanos = 0);
      reading.forEach(watchers -> watchers.maxLagNanos = 0);
      loud.forEach(writers -> writers.appliedNanos.clear());
      runUntil(warmUpNanos + PERIODS * PERIOD_NANOS);

      int refused = quiet.stream().mapToInt(writers -> writers.refused).sum();
      long latency = quiet.stream().mapToLong(w -> w.maxLatencyNanos).max().orElseThrow() / MILLI;
      long busy = cluster.stream().mapToLong(member -> member.busyNanos).max().orElseThrow();
      long percent = 100 * busy / (PERIODS * PERIOD_NANOS);
      long lag = reading.stream().mapToLong(Watchers::lagNanos).max().orElseThrow() / MILLI;
      long[] writes = IntStream.range(0, PERIODS).mapToLong(this::loudWrites).toArray();
      double mean = Arrays.stream(writes).average().orElseThrow();
      double ratio = (double) costOf(loud.getFirst()) / costOf(loud.getLast());
      String figures =
          "%s on %d: quiet flows %d refused, in admission %s ms; CPU %d %%; lag %d ms; neighbour %s, at most %d ms, %d refused, shares %.2f"
              .formatted(
                  neighbour,
                  cluster.size(),
                  refused,
                  quiet.stream()
                      .map(w -> w.maxWaitNanos / MILLI + " of " + w.maxLatencyNanos / MILLI)
                      .toList(),
                  percent,
                  lag,
                  Arrays.toString(writes),
                  loud.getFirst().maxLatencyNanos / MILLI,
                  loud.stream().mapToInt(writers -> writers.refused).sum(),
                  ratio);
      if (System.getProperty("verbose") != null) {
        System.out.println(figures);
      }
      String check = null;
      if (refused > 0 || latency >= 500) {
        check = "fair";
      } else if (percent < 90) {
        check = "capacity";
      } else if (Arrays.stream(writes).anyMatch(some -> Math.abs(some - mean) >= mean / 4)) {
        check = "steady";
      } else if (lag >= 500) {
        check = "lag";
      } else if (neighbour == Neighbour.TWO_FLOODS && Math.abs(ratio - 1) > 0.2) {
        check = "shares";
      }
      return check == null ? null : new String[] {String.valueOf(seed), check, figures};
    }

    private long loudWrites(int period) {
      return loud.stream()
          .flatMap(writers -> writers.appliedNanos.stream())
          .filter(nanos -> (nanos - warmUpNanos) / PERIOD_NANOS == period)
          .count();
    }

    private static long costOf(Writers writers) {
      return (long) writers.appliedNanos.size() * (writers.bytes + Window.WRITE_COST);
    }
  }
}
