package dev.etcdj.etcdctl.du;

import dev.etcdj.etcdctl.command.CtlCommand;
import dev.etcdj.etcdctl.command.Session;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.etcdctl.inspect.Reply;
import dev.etcdj.etcdctl.output.Printer;
import dev.etcdj.etcdctl.text.RawText;
import dev.etcdj.proto.etcdjpb.UsageRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.text.KeySeparators;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;

/// `du`: shows the keys and bytes in the store by prefix. etcdctl has no such command.
public final class DuCommand {
  /// The flags that `etcdutl-j du` has too.
  public static final List<Flag> LISTING_FLAGS =
      List.of(
          Flag.number("depth", 2, "number of path segments to list below the prefix"),
          Flag.number("limit", 50, "maximum number of prefixes; the largest are listed"),
          Flag.text("separators", "/", "characters that end a path segment, such as /:."));

  private DuCommand() {}

  public static CtlCommand command() {
    return new CtlCommand(
        "du",
        "[options] [prefix]",
        """
        Shows the keys and bytes in the store by prefix

        LIVE is the size of the current keys and values, before compression. HISTORY is the size of
        the older revisions that no compaction has removed yet. A prefix includes all keys under it.
        A row "(other)" has the keys of a prefix that are in none of the rows listed under it.

        etcd keeps no such account, and with authentication only root may read it. In these cases the
        command reads the keys and values in pages, up to --scan-limit-mb, and cannot show HISTORY.""",
        flags(),
        DuCommand::run);
  }

  private static List<Flag> flags() {
    List<Flag> flags = new ArrayList<>(LISTING_FLAGS);
    flags.add(
        Flag.bool("cluster", "show the store of each member, not only of the first that responds"));
    flags.add(
        Flag.number(
            "scan-limit-mb",
            256,
            "megabytes to read at most from a member that keeps no account (if 0, none are read)"));
    return flags;
  }

  private static void run(Arguments arguments, Session session) {
    Failure.require(arguments.size() <= 1, "du command accepts at most one prefix");
    UsageRequest request = request(arguments, arguments.size() == 0 ? "" : arguments.at(0));
    long scanBytes = arguments.atLeast("scan-limit-mb", 0) * 1_000_000L;
    Printer printer = session.reportPrinter();
    ClusterInspector cluster = session.inspector(arguments.is("cluster"));
    Function<MemberInspector, UsageReport> read =
        member -> UsageReport.read(member, request, scanBytes);
    List<Reply<UsageReport>> replies;
    try {
      replies =
          arguments.is("cluster")
              ? cluster.askAll(read)
              : Collections.singletonList(cluster.first(member -> Reply.of(member, read)));
    } catch (EtcdException e) {
      throw Session.failure(e);
    }
    for (Reply<UsageReport> reply : replies) {
      if (reply.isOk()) {
        if (arguments.is("cluster") && !printer.format().equals("json")) {
          session.console().line(reply.member().name() + ":");
        }
        printer.report(reply.get());
      }
    }
    List<String> problems =
        replies.stream()
            .filter(reply -> !reply.isOk())
            .map(reply -> reply.member().name() + ": " + reply.problem())
            .toList();
    if (!problems.isEmpty()) {
      throw new Failure(Failure.ERROR, String.join("\nError: ", problems));
    }
  }

  /// Returns what the [#LISTING_FLAGS] ask for.
  public static UsageRequest request(Arguments arguments, String prefix) {
    try {
      return UsageReport.request(
          RawText.bytes(prefix),
          new KeySeparators(arguments.text("separators")),
          arguments.atLeast("depth", 0),
          arguments.atLeast("limit", 1));
    } catch (IllegalArgumentException e) {
      throw new Failure(Failure.BAD_ARGS, "--" + e.getMessage());
    }
  }
}
