package dev.etcdj.etcdctl.command;

import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.text.GoText;
import dev.etcdj.etcdctl.text.RawText;
import dev.etcdj.proto.status.EtcdException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// `check`: whether the cluster is fast enough, and what data costs it in memory.
public final class CheckCommands {
  private static final long PERF_SECONDS = 60;
  private static final double MIN_SHARE = 0.9;
  private static final double MAX_SECONDS = 0.5;
  private static final double MAX_DEVIATION_SECONDS = 0.1;

  /// A workload of `check perf`.
  private record Pace(int putsPerSecond, int clients) {}

  /// A workload of `check datascale`.
  private record Scale(int pairs, int clients) {}

  private CheckCommands() {}

  /// `check perf`.
  public static CtlCommand perf() {
    return new CtlCommand(
        "check perf",
        "[options]",
        "Check the performance of the etcd cluster",
        flags("/etcdctl-check-perf/", "performance"),
        (arguments, session) -> {
          Pace pace =
              switch (load(arguments)) {
                case 's' -> new Pace(150, 50);
                case 'm' -> new Pace(1000, 200);
                case 'l' -> new Pace(8000, 500);
                default -> new Pace(15000, 1000);
              };
          CompletableFuture<Void> interrupted = session.console().interruption().expect();
          String prefix = unused(arguments, session, "'");
          PutLoad.Result result;
          try (PutLoad load = new PutLoad(session, prefix, 256, 1024, pace.clients())) {
            result = atPace(load, pace, interrupted);
          } catch (InterruptedException e) {
            throw Failure.interrupted();
          }
          tidy(arguments, session);
          if (!passed(result, pace, session.console())) {
            session.console().line("FAIL");
            throw new Failure(Failure.ERROR, "");
          }
          session.console().line("PASS");
        });
  }

  private static PutLoad.Result atPace(PutLoad load, Pace pace, CompletableFuture<Void> interrupted)
      throws InterruptedException {
    long start = System.nanoTime();
    long end = start + PERF_SECONDS * 1_000_000_000L;
    long gap = 1_000_000_000L / pace.putsPerSecond();
    long next = start;
    try (ProgressBar bar = new ProgressBar()) {
      while (next < end && !interrupted.isDone()) {
        long wait = next - System.nanoTime();
        if (wait > 0) {
          Thread.sleep(wait / 1_000_000, (int) (wait % 1_000_000));
        }
        load.put();
        // What could not be sent in time is not made up for: it counts against the cluster.
        next = Math.max(next + gap, System.nanoTime() - gap);
        bar.at((next - start) / 1_000_000_000L, PERF_SECONDS);
      }
    }
    return load.finish();
  }

  private static boolean passed(PutLoad.Result result, Pace pace, Console console) {
    boolean errorFree = errorFree(result.errors(), console);
    long rate = (long) result.putsPerSecond() + 1;
    boolean fast = result.putsPerSecond() / pace.putsPerSecond() > MIN_SHARE;
    console.line(
        fast
            ? "PASS: Throughput is " + rate + " writes/s"
            : "FAIL: Throughput too low: " + rate + " writes/s");
    String slowest = seconds(result.slowestSeconds());
    boolean prompt = result.slowestSeconds() <= MAX_SECONDS;
    console.line(
        (prompt ? "PASS: Slowest request took " : "Slowest request took too long: ") + slowest);
    String deviation = seconds(result.deviationSeconds());
    boolean steady = result.deviationSeconds() <= MAX_DEVIATION_SECONDS;
    console.line((steady ? "PASS: Stddev is " : "Stddev too high: ") + deviation);
    return errorFree && fast && prompt && steady;
  }

  private static String seconds(double value) {
    return String.format(Locale.ROOT, "%fs", value);
  }

  private static boolean errorFree(Map<String, Integer> errors, Console console) {
    if (errors.isEmpty()) {
      return true;
    }
    console.line("FAIL: too many errors");
    errors.forEach((text, count) -> console.line("FAIL: ERROR(" + text + ") -> " + count));
    return false;
  }

  /// `check datascale`. It reads the memory of the first endpoint's process from its metrics.
  public static CtlCommand datascale() {
    return new CtlCommand(
        "check datascale",
        "[options]",
        "Check the memory usage of holding data for different workloads on a given server"
            + " endpoint.",
        flags("/etcdctl-check-datascale/", "datascale"),
        (arguments, session) -> {
          Scale scale =
              switch (load(arguments)) {
                case 's' -> new Scale(10_000, 50);
                case 'm' -> new Scale(100_000, 200);
                case 'l' -> new Scale(1_000_000, 500);
                default -> new Scale(3_000_000, 1000);
              };
          String prefix = unused(arguments, session, "");
          Console console = session.console();
          ResidentMemory memory = new ResidentMemory(session);
          double before = memory.bytes("before");
          console.line(
              "Start data scale check for work load ["
                  + scale.pairs()
                  + " key-value pairs, 1024 bytes per key-value, "
                  + scale.clients()
                  + " concurrent clients].");
          console.flush();
          PutLoad.Result result;
          try (PutLoad load = new PutLoad(session, prefix, 512, 512, scale.clients());
              ProgressBar bar = new ProgressBar()) {
            for (int sent = 1; sent <= scale.pairs(); sent++) {
              load.put();
              bar.at(sent, scale.pairs());
            }
            result = load.finish();
          } catch (InterruptedException e) {
            throw Failure.interrupted();
          }
          double used = memory.bytes("after") - before;
          tidy(arguments, session);
          if (!errorFree(result.errors(), console)) {
            throw new Failure(Failure.ERROR, "");
          }
          console.line(
              String.format(
                  Locale.ROOT,
                  "PASS: Approximate system memory used : %.2f MB.",
                  used / (1024 * 1024)));
        });
  }

  private static List<Flag> flags(String prefix, String check) {
    return List.of(
        Flag.bool("auto-compact", "Compact storage with last revision after test is finished."),
        Flag.bool("auto-defrag", "Defragment storage after test is finished."),
        Flag.text(
            "load",
            "s",
            "The "
                + check
                + " check's workload model. Accepted workloads: s(small), m(medium), l(large),"
                + " xl(xLarge)"),
        Flag.text("prefix", prefix, "The prefix for writing the " + check + " check's keys."));
  }

  /// The workload: `s`, `m`, `l`, or `x` for the largest.
  private static char load(Arguments arguments) {
    String load = arguments.text("load");
    return switch (load) {
      case "s", "small" -> 's';
      case "m", "medium" -> 'm';
      case "l", "large" -> 'l';
      case "xl", "xLarge" -> 'x';
      default -> throw new Failure(Failure.BAD_FEATURE, "unknown load option " + load);
    };
  }

  /// The prefix, which must have no keys, because all below it are deleted in the end.
  private static String unused(Arguments arguments, Session session, String quote) {
    String prefix = arguments.text("prefix");
    GetRequest any = GetRequest.of(range(prefix)).withLimit(1);
    if (!session.await(session.client().kv().get(any)).kvs().isEmpty()) {
      throw new Failure(
          Failure.INVALID_INPUT,
          "prefix "
              + GoText.quote(prefix)
              + " has keys. Delete with "
              + quote
              + "etcdctl del --prefix "
              + prefix
              + quote
              + " first");
    }
    return prefix;
  }

  private static KeyRange range(String prefix) {
    return KeyRange.prefix(RawText.bytes(prefix));
  }

  /// Deletes what was put, and frees its space when asked to.
  private static void tidy(Arguments arguments, Session session) {
    Console console = session.console();
    DeleteRequest all = new DeleteRequest(range(arguments.text("prefix")), false);
    long revision;
    try {
      revision = Session.get(session.client().kv().delete(all)).header().revision();
    } catch (EtcdException e) {
      console.line(
          "FAIL: Cleanup failed during key deletion: ERROR(" + Session.failure(e).text() + ")");
      return;
    }
    if (arguments.is("auto-compact")) {
      console.line("Compacting with revision " + revision);
      session.await(session.client().kv().compact(revision, true));
      console.line("Compacted with revision " + revision);
    }
    if (arguments.is("auto-defrag")) {
      for (String endpoint : session.endpoints()) {
        console.line("Defragmenting " + GoText.quote(endpoint));
        session.await(session.client().maintenance().defragment(endpoint));
        console.line("Defragmented " + GoText.quote(endpoint));
      }
    }
  }
}
