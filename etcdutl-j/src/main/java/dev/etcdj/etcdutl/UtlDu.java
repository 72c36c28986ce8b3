package dev.etcdj.etcdutl;

import com.google.protobuf.ByteString;
import dev.etcdj.etcdutl.offline.OfflineException;
import dev.etcdj.etcdutl.offline.OfflineUsage;
import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.mvcc.StoreUsage.Listing;
import dev.etcdj.mvcc.StoreUsage.Prefix;
import dev.etcdj.proto.text.GoQuotes;
import dev.etcdj.server.config.ByteSizes;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `du`: prints the keys and bytes of a store by prefix, in the forms of `etcdctl-j du`.
@Command(
    name = "du",
    customSynopsis = "<snapshot file or data dir> [prefix] [flags]",
    description = "Shows the keys and bytes by prefix in a snapshot file or a stopped member")
final class UtlDu implements UtlCommand {
  private static final List<String> TITLES = List.of("SIZE", "LIVE", "HISTORY", "KEYS", "PREFIX");

  @Parameters List<String> arguments = new ArrayList<>();

  @Option(
      names = "--depth",
      paramLabel = "uint",
      defaultValue = "2",
      converter = UtlValues.Unsigned.class,
      description = "Number of path segments to list below the prefix")
  long depth;

  @Option(
      names = "--limit",
      paramLabel = "uint",
      defaultValue = "50",
      converter = UtlValues.Unsigned.class,
      description = "Maximum number of prefixes; the largest are listed")
  long limit;

  @Override
  public void run(UtlRoot root) throws UtlFailure, OfflineException {
    boolean json = UtlBackup.isJson(root);
    if (arguments.isEmpty() || arguments.size() > 2) {
      throw new UtlFailure(
          UtlFailure.BAD_ARGUMENTS,
          "du requires a snapshot file or a data directory, and at most one prefix");
    }
    if (limit == 0) {
      throw new UtlFailure(UtlFailure.BAD_ARGUMENTS, "--limit must be at least 1");
    }
    StoreUsage store = OfflineUsage.of(Path.of(arguments.getFirst()), root.timeoutNanos);
    Listing listing =
        store.list(
            ByteString.copyFromUtf8(arguments.size() == 2 ? arguments.getLast() : ""),
            Math.clamp(depth, 0, StoreUsage.MAX_DEPTH),
            Math.clamp(limit, 1, StoreUsage.MAX_PREFIXES));
    root.out.print(json ? json(store.revision(), listing) : table(listing));
  }

  /// Puts each prefix before those under it, and the largest of siblings first.
  ///
  /// @param prefixes in key order
  private static List<Prefix> tree(List<Prefix> prefixes) {
    List<List<Prefix>> subtrees = new ArrayList<>();
    for (Prefix prefix : prefixes) {
      if (prefix.depth() == prefixes.getFirst().depth()) {
        subtrees.add(new ArrayList<>());
      }
      subtrees.getLast().add(prefix);
    }
    subtrees.sort(Comparator.comparingLong(subtree -> -subtree.getFirst().totalBytes()));
    List<Prefix> ordered = new ArrayList<>();
    for (List<Prefix> subtree : subtrees) {
      ordered.add(subtree.removeFirst());
      ordered.addAll(tree(subtree));
    }
    return ordered;
  }

  private static String json(long revision, Listing listing) {
    return "{\"revision\":%s,\"more\":%s,\"total\":%s,\"prefixes\":[%s]}\n"
        .formatted(
            revision,
            listing.more(),
            json(listing.total()),
            tree(listing.prefixes()).stream().map(UtlDu::json).collect(Collectors.joining(",")));
  }

  private static String json(Prefix prefix) {
    // The escaped key has no control characters.
    String text = escaped(prefix.prefix()).replace("\\", "\\\\").replace("\"", "\\\"");
    return "{\"prefix\":\"%s\",\"depth\":%s,\"keys\":%s,\"live_bytes\":%s,\"history_bytes\":%s}"
        .formatted(text, prefix.depth(), prefix.keys(), prefix.liveBytes(), prefix.historyBytes());
  }

  private static String table(Listing listing) {
    List<List<String>> rows = new ArrayList<>(List.of(TITLES, row(listing.total())));
    tree(listing.prefixes()).forEach(prefix -> rows.add(row(prefix)));
    StringBuilder layout = new StringBuilder();
    for (int column = 0; column < TITLES.size() - 1; column++) {
      int width = 0;
      for (List<String> row : rows) {
        width = Math.max(width, row.get(column).length());
      }
      layout.append('%').append(width).append("s  ");
    }
    String line = layout + "%s\n";
    return rows.stream().map(row -> line.formatted(row.toArray())).collect(Collectors.joining())
        + (listing.more()
            ? "Smaller prefixes are not listed. Raise --limit, or give a longer prefix.\n"
            : "");
  }

  private static List<String> row(Prefix prefix) {
    return List.of(
        ByteSizes.format(prefix.totalBytes()),
        ByteSizes.format(prefix.liveBytes()),
        ByteSizes.format(prefix.historyBytes()),
        String.format(Locale.ROOT, "%,d", prefix.keys()),
        prefix.prefix().isEmpty() ? "(all)" : escaped(prefix.prefix()));
  }

  private static String escaped(ByteString key) {
    String quoted = GoQuotes.quote(key);
    return quoted.substring(1, quoted.length() - 1).replace("\\\"", "\"");
  }
}
