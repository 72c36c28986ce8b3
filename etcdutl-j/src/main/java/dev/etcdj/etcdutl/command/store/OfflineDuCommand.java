package dev.etcdj.etcdutl.command.store;

import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdutl.command.CommandContext;
import dev.etcdj.etcdutl.command.OfflineCommand;
import dev.etcdj.etcdutl.offline.OfflineException;
import dev.etcdj.etcdutl.offline.OfflineUsage;
import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.mvcc.StoreUsage.Listing;
import dev.etcdj.mvcc.StoreUsage.Prefix;
import dev.etcdj.proto.text.GoQuotes;
import dev.etcdj.proto.text.KeySeparators;
import dev.etcdj.server.config.ByteSizes;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/// `du`: prints the keys and bytes of a store by prefix, in the forms of `etcdctl-j du`.
public final class OfflineDuCommand {
  private static final List<String> TITLES = List.of("SIZE", "LIVE", "HISTORY", "KEYS", "PREFIX");

  public static final OfflineCommand COMMAND =
      OfflineCommand.of(
              "du",
              "<snapshot file or data dir> [prefix] [flags]",
              "Shows the keys and bytes by prefix in a snapshot file or a stopped member",
              (line, context) -> new OfflineDuCommand(line).run(context))
          .with(
              Flag.unsigned("depth", 2, "Number of path segments to list below the prefix"),
              Flag.unsigned("limit", 50, "Maximum number of prefixes; the largest are listed"),
              Flag.text("separators", "/", "Characters that end a path segment, such as /:."));

  private final List<String> arguments;
  private final long depth;
  private final long limit;
  private final String separators;

  private OfflineDuCommand(Arguments line) {
    arguments = line.positional();
    depth = line.number("depth");
    limit = line.number("limit");
    separators = line.text("separators");
  }

  /// A prefix with those listed directly under it, the largest first.
  private record ListedPrefix(Prefix usage, List<ListedPrefix> children) {
    /// @param below all prefixes under `parent`, in key order
    static ListedPrefix of(Prefix parent, List<Prefix> below) {
      List<ListedPrefix> children = new ArrayList<>();
      int start = 0;
      for (int end = 1; end <= below.size(); end++) {
        if (end == below.size() || below.get(end).depth() == parent.depth() + 1) {
          children.add(of(below.get(start), below.subList(start + 1, end)));
          start = end;
        }
      }
      children.sort(Comparator.comparingLong(child -> -child.usage.totalBytes()));
      return new ListedPrefix(parent, children);
    }

    long sumOfChildren(ToLongFunction<Prefix> figure) {
      return children.stream().map(ListedPrefix::usage).mapToLong(figure).sum();
    }

    /// Returns what is in none of the children, if there are children and they do not hold it all.
    Optional<Prefix> other() {
      Prefix other =
          new Prefix(
              usage.prefix(),
              usage.depth() + 1,
              usage.keys() - sumOfChildren(Prefix::keys),
              usage.liveBytes() - sumOfChildren(Prefix::liveBytes),
              usage.historyBytes() - sumOfChildren(Prefix::historyBytes));
      return children.isEmpty() || other.totalBytes() == 0 ? Optional.empty() : Optional.of(other);
    }
  }

  private void run(CommandContext context) throws OfflineException {
    boolean json = context.isJson();
    if (arguments.isEmpty() || arguments.size() > 2) {
      throw new Failure(
          Failure.BAD_ARGS,
          "du requires a snapshot file or a data directory, and at most one prefix");
    }
    if (limit == 0) {
      throw new Failure(Failure.BAD_ARGS, "--limit must be at least 1");
    }
    KeySeparators splitAt;
    try {
      splitAt = new KeySeparators(separators);
    } catch (IllegalArgumentException e) {
      throw new Failure(Failure.BAD_ARGS, "--" + e.getMessage());
    }
    StoreUsage store = OfflineUsage.of(Path.of(arguments.getFirst()), context.timeoutNanos);
    Listing listing =
        store.list(
            ByteString.copyFromUtf8(arguments.size() == 2 ? arguments.getLast() : ""),
            splitAt::contains,
            Math.clamp(depth, 0, StoreUsage.MAX_DEPTH),
            Math.clamp(limit, 1, StoreUsage.MAX_PREFIXES));
    ListedPrefix tree = ListedPrefix.of(listing.total(), listing.prefixes());
    if (json) {
      context.out.print(json(store.revision(), listing.more(), tree));
      return;
    }
    context.out.print(table(tree));
    if (listing.more()) {
      context.out.println(
          "Smaller prefixes are not listed. Raise --limit, or give a longer prefix.");
    }
    if (2 * tree.sumOfChildren(Prefix::totalBytes) < tree.usage.totalBytes()
        && depth > 0
        && splitAt.equals(KeySeparators.SLASH)) {
      context.out.println(
          "Most of this is in no listed prefix. Try --separators=/:. for keys like a:b or a.b.");
    }
  }

  private static String json(long revision, boolean more, ListedPrefix tree) {
    List<String> prefixes = new ArrayList<>();
    addJson(tree, prefixes);
    String total = prefixes.removeFirst();
    return "{\"revision\":%s,\"more\":%s,\"total\":%s,\"prefixes\":[%s]}\n"
        .formatted(revision, more, total, String.join(",", prefixes));
  }

  private static void addJson(ListedPrefix tree, List<String> prefixes) {
    // The escaped key has no control characters.
    String text = escaped(tree.usage.prefix()).replace("\\", "\\\\").replace("\"", "\\\"");
    String other = tree.other().map(rest -> ",\"other\":{" + figures(rest) + "}").orElse("");
    prefixes.add(
        "{\"prefix\":\"%s\",\"depth\":%s,%s%s}"
            .formatted(text, tree.usage.depth(), figures(tree.usage), other));
    tree.children.forEach(child -> addJson(child, prefixes));
  }

  private static String figures(Prefix prefix) {
    return "\"keys\":%s,\"live_bytes\":%s,\"history_bytes\":%s"
        .formatted(prefix.keys(), prefix.liveBytes(), prefix.historyBytes());
  }

  private static String table(ListedPrefix tree) {
    List<List<String>> rows = new ArrayList<>(List.of(TITLES));
    addRows(tree, rows);
    StringBuilder layout = new StringBuilder();
    for (int column = 0; column < TITLES.size() - 1; column++) {
      int width = 0;
      for (List<String> row : rows) {
        width = Math.max(width, row.get(column).length());
      }
      layout.append('%').append(width).append("s  ");
    }
    String line = layout + "%s\n";
    return rows.stream().map(row -> line.formatted(row.toArray())).collect(Collectors.joining());
  }

  private static void addRows(ListedPrefix tree, List<List<String>> rows) {
    String name = escaped(tree.usage.prefix());
    rows.add(row(tree.usage, name.isEmpty() ? "(all)" : name));
    tree.children.forEach(child -> addRows(child, rows));
    tree.other()
        .ifPresent(other -> rows.add(row(other, name.isEmpty() ? "(other)" : name + " (other)")));
  }

  private static List<String> row(Prefix prefix, String name) {
    return List.of(
        ByteSizes.format(prefix.totalBytes()),
        ByteSizes.format(prefix.liveBytes()),
        ByteSizes.format(prefix.historyBytes()),
        String.format(Locale.ROOT, "%,d", prefix.keys()),
        name);
  }

  private static String escaped(ByteString key) {
    String quoted = GoQuotes.quote(key);
    return quoted.substring(1, quoted.length() - 1).replace("\\\"", "\"");
  }
}
