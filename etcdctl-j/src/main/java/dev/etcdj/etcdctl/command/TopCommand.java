package dev.etcdj.etcdctl.command;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.console.Screen;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.history.ClusterHistory;
import dev.etcdj.etcdctl.history.HistoryTimes;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.inspect.Report;
import dev.etcdj.etcdctl.output.ActivityText;
import dev.etcdj.etcdctl.output.Printer;
import dev.etcdj.etcdctl.text.GoDuration;
import dev.etcdj.etcdctl.text.GoText;
import dev.etcdj.etcdctl.top.ClusterActivity;
import dev.etcdj.etcdctl.top.ClusterReader;
import dev.etcdj.etcdctl.top.ClusterReading;
import dev.etcdj.etcdctl.top.Rankings;
import dev.etcdj.proto.etcdjpb.TopRequest;
import dev.etcdj.proto.status.EtcdException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// `top`: what the members of a cluster are doing, again and again. It takes the whole window of a
/// terminal. A pipe, a file, and whoever asks for a number of views or another format, get one
/// view below the other. etcdctl has no such command.
public final class TopCommand {
  private static final Duration MIN_INTERVAL = Duration.ofMillis(100);

  /// Members have this long to answer, however short the interval is.
  private static final Duration MIN_PATIENCE = Duration.ofSeconds(1);

  private TopCommand() {}

  public static CtlCommand command() {
    return new CtlCommand(
        "top",
        "[options]",
        """
        Shows what the members of the cluster are doing, or who keeps them busy

        On a terminal, the view refreshes in place until you press q or Ctrl-C. Otherwise, and with
        --count, each view is printed below the previous one. -w json prints one line per view.

        Rates and latencies cover the last interval. Latencies are estimated from histogram buckets.
        LAG is the number of entries that the leader has applied and the member has not. The stages of
        a write (queue, fsync, quorum, apply) are not available for members that run etcd.

        --by ranks the clients, users, prefixes or keys of the last minute, the watch streams by their
        backlog, or the leases by their keys. Where it cannot refresh in place, it prints one view.

        --at shows the ranking of a minute in the last hour, by client unless --by says otherwise.
        The members count requests themselves; with authentication, only root may read the counts.
        etcd does not count them, so there the command watches all keys and receives every write.""",
        List.of(
            Flag.text("at", "", "show a past ranking: 10m (ago), 14:05 (local time), or RFC 3339"),
            Flag.text("by", "", "show a ranking by client, user, prefix, key, watcher or lease"),
            Flag.WHOLE_CLUSTER,
            Flag.number("count", "exit after this many views (if 0, run until interrupted)"),
            Flag.duration("interval", "1s", "time between views"),
            Flag.number("limit", 20, "maximum number of lines in a ranking"),
            Flag.number(
                "prefix-depth",
                2,
                "number of path segments in a key prefix, without --by (if 0, none are shown)"),
            Flag.text(
                "sort", "requests", "rank clients, users, prefixes and keys by requests or bytes")),
        TopCommand::run);
  }

  private static void run(Arguments arguments, Session session) {
    if (arguments.size() > 0) {
      throw new Failure(Failure.BAD_ARGS, "top command does not accept arguments");
    }
    long count = arguments.number("count");
    Duration interval = GoDuration.parse(arguments.text("interval"));
    if (count < 0 || interval.compareTo(MIN_INTERVAL) < 0) {
      throw new Failure(
          Failure.BAD_ARGS, "--count must not be negative, and --interval must be at least 100ms");
    }
    try {
      if (arguments.has("at")) {
        showPast(arguments, session);
      } else if (arguments.has("by")) {
        showRanking(arguments, session, interval);
      } else if (arguments.has("sort") || arguments.has("limit")) {
        throw new Failure(Failure.BAD_ARGS, "--sort and --limit need --by");
      } else {
        showActivity(arguments, session, interval);
      }
    } catch (EtcdException e) {
      throw Session.failure(e);
    }
  }

  private static void showActivity(Arguments arguments, Session session, Duration interval) {
    Duration patience = interval.compareTo(MIN_PATIENCE) < 0 ? MIN_PATIENCE : interval;
    Duration longest = session.globals().duration("command-timeout");
    ClusterInspector cluster =
        session.inspector(
            arguments.is("cluster"), patience.compareTo(longest) < 0 ? patience : longest);
    try (ClusterReader reader = new ClusterReader(cluster, arguments.number("prefix-depth"))) {
      Activities activities = new Activities(reader);
      var _ = cluster.members(); // connecting is not part of the first interval
      RefreshLoop<ClusterActivity> loop = new RefreshLoop<>(session, interval, activities);
      ClusterActivity first = activities.get();
      try (Screen screen = screen(arguments, session)) {
        if (screen == null) {
          loop.print(arguments.number("count"), session.printer()::activity);
        } else {
          loop.show(screen, first, ActivityText::lines);
        }
      }
    }
  }

  /// Compares each reading with the previous one.
  private static final class Activities implements Supplier<ClusterActivity> {
    private final ClusterReader reader;
    private @Nullable ClusterReading last;

    Activities(ClusterReader reader) {
      this.reader = reader;
    }

    @Override
    public ClusterActivity get() {
      ClusterReading before = last;
      last = reader.read();
      return ClusterActivity.between(before, last);
    }
  }

  private static void showRanking(Arguments arguments, Session session, Duration interval) {
    Rankings.By by = by(arguments.text("by"));
    TopRequest.Order order = order(arguments.text("sort"));
    int limit = arguments.atLeast("limit", 1);
    Printer printer = session.reportPrinter();
    Rankings rankings = new Rankings(session.inspector(arguments.is("cluster")));
    Supplier<Report> read = () -> rankings.read(by, order, limit);
    Report first = read.get();
    try (Screen screen = screen(arguments, session)) {
      if (screen != null) {
        List<String> lines = lines(first);
        new RefreshLoop<>(session, interval, () -> linesOrError(read))
            .show(screen, lines, (view, _) -> view);
        return;
      }
    }
    printer.report(first);
    long count = arguments.has("count") ? arguments.number("count") : 1;
    if (count != 1 && session.console().delivers()) {
      new RefreshLoop<>(session, interval, read).print(Math.max(0, count - 1), printer::report);
    }
  }

  private static void showPast(Arguments arguments, Session session) {
    Instant at =
        HistoryTimes.parse(arguments.text("at"), ZonedDateTime.now(ZoneId.systemDefault()));
    Rankings.By by = arguments.has("by") ? by(arguments.text("by")) : Rankings.By.CLIENT;
    TopRequest.Order order = order(arguments.text("sort"));
    int limit = arguments.atLeast("limit", 1);
    Printer printer = session.reportPrinter();
    ClusterHistory history =
        ClusterHistory.read(session.inspector(arguments.is("cluster")), ClusterHistory.SINCE);
    printer.report(history.top(at, by, order, limit));
  }

  /// The notes come first, because the window may cut off the last lines.
  private static List<String> lines(Report report) {
    List<String> lines = new ArrayList<>();
    report.notes().forEach(note -> lines.add("Note: " + note));
    lines.addAll(report.lines());
    return lines;
  }

  /// A view on a terminal outlasts a restart of the members.
  private static List<String> linesOrError(Supplier<Report> read) {
    try {
      return lines(read.get());
    } catch (EtcdException e) {
      return List.of("Error: " + Session.failure(e).text());
    } catch (Failure failure) {
      return List.of("Error: " + failure.text());
    }
  }

  private static @Nullable Screen screen(Arguments arguments, Session session) {
    var _ = session.console().interruption().expect();
    boolean plain = arguments.number("count") > 0 || !session.printer().format().equals("simple");
    return plain ? null : Screen.open();
  }

  private static Rankings.By by(String word) {
    return Stream.of(Rankings.By.values())
        .filter(by -> by.word().equals(word))
        .findFirst()
        .orElseThrow(
            () ->
                new Failure(
                    Failure.BAD_ARGS,
                    "--by must be client, user, prefix, key, watcher or lease, not "
                        + GoText.quote(word)));
  }

  private static TopRequest.Order order(String word) {
    return switch (word) {
      case "requests" -> TopRequest.Order.REQUESTS;
      case "bytes" -> TopRequest.Order.BYTES;
      default ->
          throw new Failure(
              Failure.BAD_ARGS, "--sort must be requests or bytes, not " + GoText.quote(word));
    };
  }
}
