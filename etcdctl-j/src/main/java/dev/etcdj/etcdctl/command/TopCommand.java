package dev.etcdj.etcdctl.command;

import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.console.Screen;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.output.ActivityText;
import dev.etcdj.etcdctl.text.GoDuration;
import dev.etcdj.etcdctl.top.ClusterActivity;
import dev.etcdj.etcdctl.top.ClusterReading;
import dev.etcdj.etcdctl.top.PrefixCounts;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// `top`: what the members of a cluster are doing, again and again. It takes the whole window of a
/// terminal. A pipe, a file, and whoever asks for a number of views or another format, get one
/// view below the other. etcdctl has no such command.
public final class TopCommand implements CtlCommand {
  private static final Duration MIN_INTERVAL = Duration.ofMillis(100);

  /// Members have this long to answer, however short the interval is.
  private static final Duration MIN_PATIENCE = Duration.ofSeconds(1);

  /// How soon a key or another size of the window has its effect.
  private static final Duration KEY_WAIT = Duration.ofMillis(100);

  @Override
  public String name() {
    return "top";
  }

  @Override
  public String synopsis() {
    return "";
  }

  @Override
  public String description() {
    return """
        Shows what the members of the cluster are doing

        On a terminal, the view refreshes in place until you press q or Ctrl-C. Otherwise, and with
        --count, each view is printed below the previous one. -w json prints one line per view.

        Rates and latencies cover the last interval. Latencies are estimated from histogram buckets.
        LAG is the number of entries that the leader has applied and the member has not. The stages of
        a write (queue, fsync, quorum, apply) are not available for members that run etcd.

        The hottest prefixes come from a watch on all keys, which receives every write. They are not
        shown to a user who may not read all keys.""";
  }

  @Override
  public List<Flag> flags() {
    return List.of(
        Flag.number("count", "exit after this many views (if 0, run until interrupted)"),
        new Flag("interval", (char) 0, Flag.Kind.DURATION, "1s", "time between views"),
        new Flag(
            "prefix-depth",
            (char) 0,
            Flag.Kind.INT,
            "2",
            "number of path segments in a key prefix (if 0, no keys are watched)"));
  }

  @Override
  public int run(Arguments arguments, Session session) {
    if (arguments.size() > 0) {
      throw new Failure(Failure.BAD_ARGS, "top command does not accept arguments");
    }
    long count = arguments.number("count");
    Duration interval = GoDuration.parse(arguments.text("interval"));
    if (count < 0 || interval.compareTo(MIN_INTERVAL) < 0) {
      throw new Failure(
          Failure.BAD_ARGS, "--count must not be negative, and --interval must be at least 100ms");
    }
    Duration patience = interval.compareTo(MIN_PATIENCE) < 0 ? MIN_PATIENCE : interval;
    Duration longest = session.globals().duration("command-timeout");
    long depth = arguments.number("prefix-depth");
    PrefixCounts prefixes = new PrefixCounts(depth);
    if (depth > 0) {
      PrefixWatch.start(session.client(), prefixes::add);
    }
    ClusterReader reader =
        new ClusterReader(session, patience.compareTo(longest) < 0 ? patience : longest, prefixes);
    // The first question may fail, and its error belongs on the screen that the user goes on with.
    ClusterReading first = reader.read();
    CompletableFuture<Void> interrupted = session.console().interruption().expect();
    boolean plain = count > 0 || !session.printer().format().equals("simple");
    try (Screen screen = plain ? null : Screen.open()) {
      if (screen == null) {
        print(first, reader, count, interval, interrupted, session);
      } else {
        show(first, reader, screen, interval, interrupted);
      }
    }
    return 0;
  }

  private static void print(
      ClusterReading first,
      ClusterReader reader,
      long count,
      Duration interval,
      CompletableFuture<Void> interrupted,
      Session session) {
    Console console = session.console();
    ClusterReading before = first;
    for (long views = 0; count == 0 || views < count; views++) {
      if (!pause(interrupted, interval.minusNanos(System.nanoTime() - before.nanos()))) {
        return;
      }
      CompletableFuture<ClusterReading> coming = start(reader);
      session.await(CompletableFuture.anyOf(coming, interrupted));
      if (!coming.isDone()) {
        return;
      }
      ClusterReading now = coming.join();
      session.printer().activity(ClusterActivity.between(before, now));
      if (!console.delivers()) {
        return;
      }
      before = now;
    }
  }

  /// @return whether to go on afterwards
  private static boolean pause(CompletableFuture<Void> interrupted, Duration length) {
    try {
      interrupted.get(Math.max(0, length.toNanos()), TimeUnit.NANOSECONDS);
      return false;
    } catch (TimeoutException e) {
      return true;
    } catch (InterruptedException | ExecutionException e) {
      return false;
    }
  }

  /// Asks the members on another thread, so that the user is heard while one does not answer.
  private static CompletableFuture<ClusterReading> start(ClusterReader reader) {
    return CompletableFuture.supplyAsync(reader::read, Thread::startVirtualThread);
  }

  private static void show(
      ClusterReading first,
      ClusterReader reader,
      Screen screen,
      Duration interval,
      CompletableFuture<Void> interrupted) {
    ClusterReading last = first;
    ClusterActivity shown = ClusterActivity.between(null, first);
    @Nullable CompletableFuture<ClusterReading> coming = null;
    int columns = 0;
    int rows = 0;
    while (!interrupted.isDone()) {
      boolean anew = screen.columns() != columns || screen.rows() != rows;
      if (coming == null) {
        if (System.nanoTime() - last.nanos() >= interval.toNanos()) {
          coming = start(reader);
        }
      } else if (coming.isDone()) {
        ClusterReading now = coming.join();
        shown = ClusterActivity.between(last, now);
        last = now;
        coming = null;
        anew = true;
      }
      if (anew) {
        columns = screen.columns();
        rows = screen.rows();
        screen.show(ActivityText.lines(shown, columns));
      }
      int key = screen.key(KEY_WAIT);
      if (key == 'q' || key == 'Q' || key == Screen.CTRL_C || key == -1) {
        return;
      }
    }
  }
}
