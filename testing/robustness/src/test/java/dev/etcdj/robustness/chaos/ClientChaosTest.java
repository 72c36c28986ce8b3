package dev.etcdj.robustness.chaos;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.robustness.Follower;
import dev.etcdj.robustness.History;
import dev.etcdj.robustness.ProcessCluster;
import dev.etcdj.robustness.chaos.Contender.Contest;
import dev.etcdj.robustness.chaos.UniqueWriter.Write;
import dev.etcdj.testkit.MemberProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: whatever happens to members and connections, the client library loses no watch event
/// and tells none twice, sends no change twice, gives a lock or leadership to one at a time, says
/// when a lease is lost, and leaves no thread behind.
///
/// Method: programs of the client on three member processes behind relays; one member at a time is
/// killed, stopped, cut off or restarted. What the programs were told is compared with the store's
/// own history. The long run is `-Dtest=ClientChaosTest -Dseconds=600`; `-Dseed=` replays the order
/// of faults, and `-Doracle.etcd=FILE` has real etcd as members.
class ClientChaosTest {
  private static final int WRITERS = 6;
  private static final int CONTENDERS = 3;

  private final long seed = Long.getLong("seed", System.nanoTime());
  private final int seconds = Integer.getInteger("seconds", 20);

  private final List<UniqueWriter> writers = new ArrayList<>();
  private final List<PrefixWatcher> watchers = new ArrayList<>();
  private final List<Contender> locks = new ArrayList<>();
  private final List<Contender> elections = new ArrayList<>();
  private final List<LeaseKeeper> leases = new ArrayList<>();

  @Test
  void theClientKeepsItsPromises(@TempDir Path folder) throws Exception {
    System.out.println("seed " + seed);
    String etcd = System.getProperty("oracle.etcd", "");
    List<String> program = etcd.isEmpty() ? MemberProcess.javaCommand() : List.of(etcd);
    try (RelayedCluster cluster = new RelayedCluster(folder, program)) {
      ProcessCluster members = cluster.members();
      members.start();
      open(cluster.endpoints());
      Faults faults = new Faults(cluster, new Random(seed), Math.clamp(seconds * 30L, 500, 20_000));
      try {
        programs().forEach(ClientProgram::start);
        long end = System.nanoTime() + Duration.ofSeconds(seconds).toNanos();
        while (!faults.complete() || System.nanoTime() < end) {
          faults.one();
          programs().forEach(ClientProgram::checkRunning);
        }
        finish(cluster.endpoints());
      } finally {
        for (ClientProgram each : programs().toList()) {
          each.close();
        }
      }
      programs().forEach(ClientProgram::checkRunning);
      StoreHistory history = history(members);
      report(faults, history);
      programs().forEach(each -> each.check(history));
      Contender.checkOneAtATime(locks, etcd.isEmpty());
      Contender.checkOneAtATime(elections, etcd.isEmpty());
    }
    checkThreads();
  }

  private void open(List<String> endpoints) {
    IntStream.range(0, WRITERS).forEach(i -> writers.add(new UniqueWriter(i, endpoints)));
    watchers.add(new PrefixWatcher(false, seed, endpoints));
    watchers.add(new PrefixWatcher(true, seed, endpoints));
    for (int i = 0; i < CONTENDERS; i++) {
      locks.add(new Contender(Contest.LOCK, i, seed, endpoints));
      elections.add(new Contender(Contest.ELECTION, i, seed, endpoints));
    }
    leases.add(new LeaseKeeper(0, 2, seed, endpoints));
    leases.add(new LeaseKeeper(1, 5, seed, endpoints));
    leases.add(new LeaseKeeper(2, 15, seed, endpoints));
  }

  private Stream<ClientProgram> programs() {
    return Stream.of(writers, watchers, locks, elections, leases).flatMap(List::stream);
  }

  /// Ends what writes, and waits until the watchers have seen all of it and no lease is left.
  private void finish(List<String> endpoints) throws Exception {
    for (ClientProgram each : programs().toList()) {
      if (!(each instanceof PrefixWatcher)) {
        each.close();
      }
    }
    try (Client client = Client.open(endpoints.toArray(String[]::new))) {
      client.kv().put(ByteString.copyFromUtf8(PrefixWatcher.LAST), ByteString.EMPTY).get();
      for (int look = 0; !watchers.stream().allMatch(PrefixWatcher::complete); look++) {
        assertTrue(look < 600, "a watcher does not get on");
        watchers.forEach(ClientProgram::checkRunning);
        Thread.sleep(100);
      }
      for (int look = 0; !client.lease().list().get().ids().isEmpty(); look++) {
        assertTrue(look < 600, "a lease that nobody keeps does not end");
        Thread.sleep(100);
      }
    }
  }

  private static StoreHistory history(ProcessCluster members) throws Exception {
    long revision = members.revision(0);
    members.compareMembers(revision);
    History told = new History();
    try (Follower follower = new Follower(members, told)) {
      follower.await(revision, Duration.ofSeconds(60));
    }
    return new StoreHistory(told);
  }

  /// What is left of all clients are the two threads at most that a JVM keeps for the next one.
  private static void checkThreads() throws InterruptedException {
    List<String> left = clientThreads();
    for (int look = 0; left.size() > 2 && look < 100; look++) {
      Thread.sleep(100);
      left = clientThreads();
    }
    assertTrue(
        left.size() <= 2 && left.stream().allMatch(name -> name.startsWith("etcd-client-")),
        left::toString);
  }

  private static List<String> clientThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(name -> name.matches("(etcd-client|grpc|globalEventExecutor|nio).*"))
        .toList();
  }

  private void report(Faults faults, StoreHistory history) {
    List<Write> writes = writers.stream().flatMap(writer -> writer.writes().stream()).toList();
    List<Write> unknown =
        writes.stream().filter(write -> write.revision() == Write.UNKNOWN).toList();
    long happened =
        unknown.stream()
            .filter(write -> !history.withValue(ByteString.copyFromUtf8(write.value())).isEmpty())
            .count();
    long[] answers =
        writes.stream()
            .filter(write -> write.revision() > 0)
            .mapToLong(Write::nanos)
            .sorted()
            .toArray();
    long pause =
        IntStream.range(1, answers.length)
            .mapToLong(i -> answers[i] - answers[i - 1])
            .max()
            .orElseThrow();
    Map<String, Integer> errors = new TreeMap<>();
    programs()
        .forEach(
            each ->
                each.errors().forEach((error, count) -> errors.merge(error, count, Integer::sum)));
    errors.forEach((error, count) -> System.out.println(count + " " + error));
    System.out.printf(
        "faults: %s%n%d writes, %d of unknown outcome (%d of them happened), %d refused; longest"
            + " time without an answer %d ms%n%s events told to watchers%n%d locks held, %d"
            + " terms of leaders, %d leases kept, %d lost%n",
        faults.done(),
        writes.size(),
        unknown.size(),
        happened,
        writes.stream().filter(write -> write.revision() == Write.REFUSED).count(),
        pause / 1_000_000,
        watchers.stream().map(PrefixWatcher::events).toList(),
        locks.stream().mapToInt(Contender::tenures).sum(),
        elections.stream().mapToInt(Contender::tenures).sum(),
        leases.stream().mapToInt(LeaseKeeper::leases).sum(),
        leases.stream().mapToInt(LeaseKeeper::lost).sum());
  }
}
