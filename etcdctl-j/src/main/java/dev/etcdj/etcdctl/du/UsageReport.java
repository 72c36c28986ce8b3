package dev.etcdj.etcdctl.du;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.etcdctl.inspect.Reply;
import dev.etcdj.etcdctl.inspect.Report;
import dev.etcdj.etcdctl.text.Columns;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.etcdjpb.PrefixUsage;
import dev.etcdj.proto.etcdjpb.UsageRequest;
import dev.etcdj.proto.etcdjpb.UsageResponse;
import dev.etcdj.proto.text.ByteSizes;
import dev.etcdj.proto.text.KeySeparators;
import dev.etcdj.proto.text.SafeText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// The keys and bytes in one member's store, by prefix.
///
/// @param scanned whether the figures come from reading the keys, which does not show history
/// @param complete false if the scan stopped at its limit, so that the figures are too low
public record UsageReport(
    String member,
    UsageRequest request,
    UsageResponse usage,
    boolean scanned,
    boolean complete,
    List<String> notes)
    implements Report {

  /// A prefix with those listed directly under it, the largest first.
  private record PrefixTree(PrefixUsage usage, List<PrefixTree> children) {
    /// @param below all prefixes under `parent`, in key order
    static PrefixTree of(PrefixUsage parent, List<PrefixUsage> below) {
      List<PrefixTree> children = new ArrayList<>();
      int start = 0;
      for (int end = 1; end <= below.size(); end++) {
        if (end == below.size()
            || !below.get(end).getPrefix().startsWith(below.get(start).getPrefix())) {
          children.add(of(below.get(start), below.subList(start + 1, end)));
          start = end;
        }
      }
      children.sort(Comparator.comparingLong(child -> -size(child.usage)));
      return new PrefixTree(parent, children);
    }

    /// Returns what is in none of the children, if there are children and they do not hold it all.
    Optional<PrefixUsage> other() {
      PrefixUsage.Builder rest = usage.toBuilder();
      for (PrefixTree child : children) {
        rest.setKeys(rest.getKeys() - child.usage.getKeys())
            .setLiveBytes(rest.getLiveBytes() - child.usage.getLiveBytes())
            .setHistoryBytes(rest.getHistoryBytes() - child.usage.getHistoryBytes());
      }
      return Optional.of(rest.build()).filter(other -> !children.isEmpty() && size(other) > 0);
    }
  }

  /// @param limit the most prefixes to list
  public static UsageRequest request(
      ByteString prefix, KeySeparators separators, int depth, int limit) {
    return UsageRequest.newBuilder()
        .setPrefix(prefix)
        .setSeparators(ByteString.copyFromUtf8(separators.characters()))
        .setDepth(depth)
        .setLimit(limit)
        .build();
  }

  /// Asks `member` for its account. If it keeps none, or does not show it to this user, reads the
  /// keys instead.
  ///
  /// @param scanBytes how much may be read in that case; 0 forbids it
  /// @throws dev.etcdj.proto.status.EtcdException if a call fails
  public static UsageReport read(MemberInspector member, UsageRequest request, long scanBytes) {
    Reply<UsageResponse> reply = Reply.of(member, _ -> member.usage(request));
    if (scanBytes == 0 || !(reply.isUnsupported() || reply.isDenied())) {
      return new UsageReport(member.name(), request, reply.get(), false, true, List.of());
    }
    String reason =
        reply.isDenied() ? "reports its usage only to root" : "does not report its usage";
    UsageScan scan =
        new UsageScan(
            request.getPrefix(),
            KeySeparators.orSlash(request.getSeparators()),
            request.getDepth());
    boolean complete = scan.run(member, scanBytes);
    UsageResponse usage = scan.result(request.getLimit());
    List<String> notes = new ArrayList<>();
    notes.add(
        "%s %s, so %s keys with %s were read from it. The size of their history is missing."
            .formatted(
                member.name(),
                reason,
                Units.count(usage.getTotal().getKeys()),
                ByteSizes.format(usage.getTotal().getLiveBytes())));
    if (!complete) {
      notes.add(
          ("INCOMPLETE: %s keys after %s were not read. Give a longer prefix, or raise"
                  + " --scan-limit-mb.")
              .formatted(Units.count(scan.remainingKeys()), SafeText.of(scan.lastKey())));
    }
    return new UsageReport(member.name(), request, usage, true, complete, notes);
  }

  /// Returns the live and history bytes of a prefix.
  public static long size(PrefixUsage prefix) {
    return prefix.getLiveBytes() + prefix.getHistoryBytes();
  }

  private PrefixTree tree() {
    return PrefixTree.of(usage.getTotal(), usage.getPrefixesList());
  }

  @Override
  public JsonObject json() {
    JsonObject json = new JsonObject();
    json.addProperty("member", member);
    json.addProperty("revision", usage.getHeader().getRevision());
    json.addProperty("source", scanned ? "scan" : "accounting");
    json.addProperty("complete", complete);
    json.addProperty("more", usage.getMore());
    JsonArray prefixes = new JsonArray();
    addJson(tree(), 0, prefixes);
    json.add("total", prefixes.remove(0));
    json.add("prefixes", prefixes);
    json.add("notes", Report.array(notes));
    return json;
  }

  private void addJson(PrefixTree tree, int depth, JsonArray prefixes) {
    JsonObject json = new JsonObject();
    json.addProperty("prefix", SafeText.of(tree.usage.getPrefix()));
    json.addProperty("depth", depth);
    prefixes.add(withFigures(json, tree.usage));
    tree.other().ifPresent(other -> json.add("other", withFigures(new JsonObject(), other)));
    tree.children.forEach(child -> addJson(child, depth + 1, prefixes));
  }

  private JsonObject withFigures(JsonObject json, PrefixUsage prefix) {
    json.addProperty("keys", prefix.getKeys());
    json.addProperty("live_bytes", prefix.getLiveBytes());
    if (!scanned) {
      json.addProperty("history_bytes", prefix.getHistoryBytes());
    }
    return json;
  }

  @Override
  public Columns table() {
    List<List<String>> rows = new ArrayList<>();
    addRows(tree(), rows);
    return new Columns("rrrrl", List.of("SIZE", "LIVE", "HISTORY", "KEYS", "PREFIX"), rows);
  }

  private void addRows(PrefixTree tree, List<List<String>> rows) {
    String name = SafeText.of(tree.usage.getPrefix());
    rows.add(row(tree.usage, name.isEmpty() ? "(all)" : name));
    tree.children.forEach(child -> addRows(child, rows));
    tree.other()
        .ifPresent(other -> rows.add(row(other, name.isEmpty() ? "(other)" : name + " (other)")));
  }

  private List<String> row(PrefixUsage prefix, String name) {
    return List.of(
        ByteSizes.format(size(prefix)),
        ByteSizes.format(prefix.getLiveBytes()),
        scanned ? "-" : ByteSizes.format(prefix.getHistoryBytes()),
        Units.count(prefix.getKeys()),
        name);
  }

  @Override
  public List<String> lines() {
    List<String> lines = new ArrayList<>(table().lines());
    if (usage.getMore()) {
      lines.add("Smaller prefixes are not listed. Raise --limit, or give a longer prefix.");
    }
    long listed = tree().children.stream().mapToLong(child -> size(child.usage)).sum();
    if (2 * listed < size(usage.getTotal())
        && request.getDepth() > 0
        && KeySeparators.orSlash(request.getSeparators()).equals(KeySeparators.SLASH)) {
      lines.add(
          "Most of this is in no listed prefix. Try --separators=/:. for keys like a:b or a.b.");
    }
    return lines;
  }
}
