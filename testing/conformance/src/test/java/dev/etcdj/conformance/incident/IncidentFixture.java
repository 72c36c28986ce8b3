package dev.etcdj.conformance.incident;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.Gson;
import dev.etcdj.etcdctl.doctor.Finding.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/// Starts members, and plays the operator. A busy machine causes findings of its own, such as slow
/// fsyncs, so a test looks only at the kinds that it names, and repeats what fails for a while.
abstract class IncidentFixture {
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  /// These describe a setting of a member, its machine or the caller. Only etcd has the last.
  private static final Set<Kind> NOT_IN_HISTORY =
      Set.of(
          Kind.SETTINGS,
          Kind.CLIENT_URL,
          Kind.OPEN_PEER_PORT,
          Kind.CLOCKS,
          Kind.DIFFERENT_CLUSTERS,
          Kind.SLOW_WATCHERS);

  /// A member samples every second, so that an incident need not last for twenty. With
  /// `-DsampleTicks=10` it samples as in production.
  static final String SAMPLE_TICKS = "etcdj.history.sampleTicks";

  final OperatorShell shell = new OperatorShell();

  @TempDir Path folder;

  /// The connection flags that the operator types.
  String connection = "";

  String options = "--window 300ms";

  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private final Set<String> followed = new TreeSet<>();

  /// The findings that the history must show in the end, and those that it has not shown yet.
  private final Set<String> expectedInHistory = new TreeSet<>();
  private final Set<String> unrecorded = new TreeSet<>();

  interface Action {
    void run() throws Exception;
  }

  record Found(String kind, String member, String summary, List<String> evidence, String next) {}

  record PastEntry(
      String kind,
      List<String> findings,
      boolean trouble,
      boolean over,
      String summary,
      List<String> evidence) {}

  record Past(List<String> members, List<PastEntry> entries) {
    List<PastEntry> of(String finding) {
      // A member knows that a peer is down only from their connection.
      String observed = finding.equals(Kind.MEMBER_DOWN.word()) ? Kind.PEER_DOWN.word() : finding;
      return entries.stream().filter(entry -> entry.findings.contains(observed)).toList();
    }
  }

  record Report(List<String> members, List<Found> findings, List<String> notes, Past history) {
    List<Found> of(Kind... kinds) {
      List<String> words = Stream.of(kinds).map(Kind::word).toList();
      return findings.stream().filter(found -> words.contains(found.kind)).toList();
    }
  }

  @BeforeEach
  void prepareTheHistory(TestInfo test) {
    System.setProperty(SAMPLE_TICKS, System.getProperty("sampleTicks", "1"));
    closedLater(() -> System.clearProperty(SAMPLE_TICKS));
    Ends ends = test.getTestMethod().orElseThrow().getAnnotation(Ends.class);
    Stream.of(ends.value())
        .filter(kind -> ends.history() && !NOT_IN_HISTORY.contains(kind))
        .forEach(kind -> expectedInHistory.add(kind.word()));
    unrecorded.addAll(expectedInHistory);
  }

  @AfterEach
  void checkThatTheIncidentHasEnded(TestInfo test) throws Exception {
    try {
      Kind[] kinds = test.getTestMethod().orElseThrow().getAnnotation(Ends.class).value();
      for (Kind kind : kinds) {
        assertTrue(followed.contains(kind.word()), () -> kind + " is not among " + followed);
      }
      awaitEnd(kinds);
      await(
          () -> {
            Past past = history();
            for (String kind : expectedInHistory) {
              assertTrue(
                  past.of(kind).stream().anyMatch(PastEntry::over),
                  () -> kind + " is not over in " + past);
            }
          });
    } finally {
      for (AutoCloseable resource : resources) {
        resource.close();
      }
    }
  }

  /// Repeats `check` until its assertions hold.
  static void await(Action check) throws Exception {
    long end = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      try {
        check.run();
        return;
      } catch (AssertionError e) {
        if (System.nanoTime() - end > 0) {
          throw e;
        }
        Thread.sleep(100);
      }
    }
  }

  <T extends AutoCloseable> T closedLater(T resource) {
    resources.addFirst(resource);
    return resource;
  }

  /// Returns a member that is not started. The operator connects to the first of a test.
  IncidentMember member(String name) throws IOException {
    IncidentMember member = closedLater(new IncidentMember(name, folder));
    connection = connection.isEmpty() ? "--endpoints=" + member.url : connection;
    return member;
  }

  static void startCluster(IncidentMember... members) throws Exception {
    for (IncidentMember member : members) {
      member.forms(members).launch();
    }
    for (IncidentMember member : members) {
      member.awaitReady();
    }
  }

  static void makeLeader(IncidentMember leader, IncidentMember... others) throws Exception {
    await(
        () -> {
          for (IncidentMember other : others) {
            other.call(
                "maintenance/transfer-leadership",
                "{'targetID':'%s'}".formatted(Long.toUnsignedString(leader.id())));
          }
          assertTrue(leader.leads());
        });
  }

  void connectByEnvironment(IncidentMember member) {
    connection = "";
    shell.environment.put("ETCDCTL_ENDPOINTS", member.url);
  }

  /// Repeats an action on several threads, until the result is closed.
  AutoCloseable repeat(int threads, int pauseMillis, Action action) {
    AtomicBoolean stopped = new AtomicBoolean();
    Callable<Boolean> loop =
        () -> {
          while (!stopped.get()) {
            action.run();
            Thread.sleep(pauseMillis);
          }
          return true;
        };
    List<FutureTask<Boolean>> tasks =
        Stream.generate(() -> new FutureTask<>(loop)).limit(threads).toList();
    tasks.forEach(Thread::startVirtualThread);
    return closedLater(
        () -> {
          stopped.set(true);
          for (FutureTask<Boolean> task : tasks) {
            task.get();
          }
        });
  }

  String run(String line) throws Exception {
    OperatorShell.Result result = shell.run(line);
    assertTrue(result.succeeded(), () -> line + "\n" + result);
    return result.out();
  }

  /// Runs a command of the test's own, which must be safe to repeat.
  void ctl(String words) throws Exception {
    await(() -> run("etcdctl-j " + connection + " " + words));
  }

  Report doctor() throws Exception {
    return doctor(options + " --since 0");
  }

  private Report doctor(String flags) throws Exception {
    return new Gson()
        .fromJson(run("etcdctl-j " + connection + " doctor -w json " + flags), Report.class);
  }

  Past history() throws Exception {
    return doctor("--window 100ms --since 10m").history;
  }

  /// An incident must last until a member has sampled it.
  private void assertRecorded(Found found) throws Exception {
    if (unrecorded.contains(found.kind)) {
      Past past = history();
      assertFalse(past.of(found.kind).isEmpty(), () -> found.kind + " is not in " + past);
      System.out.println(past.of(found.kind));
      unrecorded.remove(found.kind);
    }
  }

  /// Waits for a finding that contains `text`, and runs its command while the incident lasts.
  Found follow(Kind kind, String text) throws Exception {
    List<Found> seen = new ArrayList<>();
    await(
        () -> {
          Report report = doctor();
          List<Found> matching =
              report.of(kind).stream().filter(one -> one.toString().contains(text)).toList();
          assertFalse(matching.isEmpty(), () -> "no " + kind + " with " + text + " in " + report);
          seen.add(matching.getFirst());
          await(() -> assertRecorded(seen.getLast()));
          follow(seen.getLast());
        });
    return seen.getLast();
  }

  void follow(Found found) throws Exception {
    System.out.println(found);
    run(found.next);
    followed.add(found.kind);
  }

  /// Runs the command of the first such finding, until there is none.
  void followToTheEnd(Kind... kinds) throws Exception {
    await(
        () -> {
          List<Found> left = examined().of(kinds);
          if (!left.isEmpty()) {
            assertRecorded(left.getFirst());
            follow(left.getFirst());
          }
          assertEquals(List.of(), left);
        });
  }

  void awaitEnd(Kind... kinds) throws Exception {
    await(() -> assertEquals(List.of(), examined().of(kinds)));
  }

  /// A member that has died has no other findings, but that does not end an incident.
  private Report examined() throws Exception {
    Report report = doctor();
    assertEquals(List.of(), report.of(Kind.MEMBER_DOWN, Kind.NO_LEADER));
    return report;
  }
}
