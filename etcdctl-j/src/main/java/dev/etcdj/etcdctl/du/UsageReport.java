package dev.etcdj.etcdctl.du;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.etcdctl.inspect.Reply;
import dev.etcdj.etcdctl.inspect.Report;
import dev.etcdj.etcdctl.text.Columns;
import dev.etcdj.etcdctl.text.SafeText;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.etcdjpb.PrefixUsage;
import dev.etcdj.proto.etcdjpb.UsageResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// The keys and bytes in one member's store, by prefix.
///
/// @param scanned whether the figures come from reading the keys, which does not show history
/// @param complete false if the scan stopped at its limit, so that the figures are too low
public record UsageReport(
    String member, UsageResponse usage, boolean scanned, boolean complete, List<String> notes)
    implements Report {

  /// A listed prefix.
  ///
  /// @param depth 1 for those directly under the requested prefix
  public record Line(PrefixUsage usage, int depth) {}

  /// Asks `member` for its account. If it keeps none, or does not show it to this user, reads the
  /// keys instead.
  ///
  /// @param limit the most prefixes to list
  /// @param scanBytes how much may be read in that case; 0 forbids it
  /// @throws dev.etcdj.proto.status.EtcdException if a call fails
  public static UsageReport read(
      MemberInspector member, ByteString prefix, int depth, int limit, long scanBytes) {
    Reply<UsageResponse> reply = Reply.of(member, _ -> member.usage(prefix, depth, limit));
    if (scanBytes == 0 || !(reply.isUnsupported() || reply.isDenied())) {
      return new UsageReport(member.name(), reply.get(), false, true, List.of());
    }
    UsageScan scan = new UsageScan(prefix, depth);
    boolean complete = scan.run(member, scanBytes);
    UsageResponse usage = scan.result(limit);
    List<String> notes = new ArrayList<>();
    notes.add(
        "%s %s, so %s keys with %s were read from it. The size of their history is missing."
            .formatted(
                member.name(),
                reply.isDenied() ? "reports its usage only to root" : "does not report its usage",
                Units.count(usage.getTotal().getKeys()),
                Units.bytes(usage.getTotal().getLiveBytes())));
    if (!complete) {
      notes.add(
          ("INCOMPLETE: %s keys after %s were not read. Give a longer prefix, or raise"
                  + " --scan-limit-mb.")
              .formatted(Units.count(scan.remainingKeys()), SafeText.of(scan.lastKey())));
    }
    return new UsageReport(member.name(), usage, true, complete, notes);
  }

  /// Returns the live and history bytes of a prefix.
  public static long size(PrefixUsage prefix) {
    return prefix.getLiveBytes() + prefix.getHistoryBytes();
  }

  /// Returns each prefix followed by those under it; among siblings, the largest comes first.
  public List<Line> tree() {
    List<Line> lines = new ArrayList<>();
    addTree(usage.getPrefixesList(), 1, lines);
    return lines;
  }

  /// @param prefixes in key order
  private static void addTree(List<PrefixUsage> prefixes, int depth, List<Line> lines) {
    List<List<PrefixUsage>> subtrees = new ArrayList<>();
    int start = 0;
    for (int end = 1; end <= prefixes.size(); end++) {
      if (end == prefixes.size()
          || !prefixes.get(end).getPrefix().startsWith(prefixes.get(start).getPrefix())) {
        subtrees.add(prefixes.subList(start, end));
        start = end;
      }
    }
    subtrees.sort(Comparator.comparingLong(subtree -> -size(subtree.getFirst())));
    for (List<PrefixUsage> subtree : subtrees) {
      lines.add(new Line(subtree.getFirst(), depth));
      addTree(subtree.subList(1, subtree.size()), depth + 1, lines);
    }
  }

  @Override
  public JsonObject json() {
    JsonObject json = new JsonObject();
    json.addProperty("member", member);
    json.addProperty("revision", usage.getHeader().getRevision());
    json.addProperty("source", scanned ? "scan" : "accounting");
    json.addProperty("complete", complete);
    json.addProperty("more", usage.getMore());
    json.add("total", json(new Line(usage.getTotal(), 0)));
    json.add("prefixes", Report.array(tree(), this::json));
    json.add("notes", Report.array(notes));
    return json;
  }

  private JsonObject json(Line line) {
    JsonObject json = new JsonObject();
    json.addProperty("prefix", SafeText.of(line.usage.getPrefix()));
    json.addProperty("depth", line.depth);
    json.addProperty("keys", line.usage.getKeys());
    json.addProperty("live_bytes", line.usage.getLiveBytes());
    if (!scanned) {
      json.addProperty("history_bytes", line.usage.getHistoryBytes());
    }
    return json;
  }

  @Override
  public Columns table() {
    List<List<String>> rows = new ArrayList<>(List.of(row(usage.getTotal())));
    tree().forEach(line -> rows.add(row(line.usage)));
    return new Columns("rrrrl", List.of("SIZE", "LIVE", "HISTORY", "KEYS", "PREFIX"), rows);
  }

  private List<String> row(PrefixUsage prefix) {
    return List.of(
        Units.bytes(size(prefix)),
        Units.bytes(prefix.getLiveBytes()),
        scanned ? "-" : Units.bytes(prefix.getHistoryBytes()),
        Units.count(prefix.getKeys()),
        prefix.getPrefix().isEmpty() ? "(all)" : SafeText.of(prefix.getPrefix()));
  }

  @Override
  public List<String> lines() {
    List<String> lines = new ArrayList<>(table().lines());
    if (usage.getMore()) {
      lines.add("Smaller prefixes are not listed. Raise --limit, or give a longer prefix.");
    }
    return lines;
  }
}
