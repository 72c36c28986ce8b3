package dev.etcdj.etcdctl.top;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.inspect.Report;
import dev.etcdj.etcdctl.text.Columns;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.etcdjpb.TopEntry;
import dev.etcdj.proto.etcdjpb.TopRequest;
import dev.etcdj.proto.etcdjpb.TopResponse;
import dev.etcdj.proto.text.ByteSizes;
import dev.etcdj.proto.text.SafeText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;

/// The clients, users, prefixes or keys with the most requests or bytes, summed over the members.
///
/// @param seconds the time that the figures cover
/// @param total all requests of that time
/// @param writesOnly whether reads and bytes are unknown
public record RequestRanking(
    Rankings.By by,
    TopRequest.Order order,
    double seconds,
    List<Entry> entries,
    Entry total,
    boolean writesOnly,
    List<String> notes)
    implements Report {

  /// One line of the ranking.
  ///
  /// @param rate requests or bytes a second, see [#rate]
  /// @param members those that served its requests
  public record Entry(TopEntry figures, double rate, List<String> members) {}

  /// Adds up the members' rankings.
  ///
  /// @param responses by member name
  public static RequestRanking merge(
      Rankings.By by,
      TopRequest.Order order,
      int limit,
      Map<String, TopResponse> responses,
      List<String> notes) {
    Map<ByteString, Entry> entries = new LinkedHashMap<>();
    Entry total = new Entry(TopEntry.getDefaultInstance(), 0, List.of());
    long millis = 0;
    for (Map.Entry<String, TopResponse> response : responses.entrySet()) {
      TopResponse top = response.getValue();
      Function<TopEntry, Entry> entry =
          figures -> new Entry(figures, rate(figures, top, order), List.of(response.getKey()));
      total = sum(total, entry.apply(top.getTotal()));
      millis = Math.max(millis, top.getWindowMillis());
      for (TopEntry figures : top.getEntriesList()) {
        entries.merge(figures.getName(), entry.apply(figures), RequestRanking::sum);
      }
    }
    List<Entry> largest =
        entries.values().stream()
            .sorted(Comparator.comparingDouble(Entry::rate).reversed())
            .limit(limit)
            .toList();
    return new RequestRanking(by, order, millis / 1e3, largest, total, false, notes);
  }

  RequestRanking ofWritesOnly() {
    return new RequestRanking(by, order, seconds, entries, total, true, notes);
  }

  private static Entry sum(Entry one, Entry other) {
    List<String> members = new ArrayList<>(one.members);
    members.addAll(other.members);
    TopEntry figures =
        (one.rate >= other.rate ? one : other)
            .figures.toBuilder()
                .setReads(one.figures.getReads() + other.figures.getReads())
                .setWrites(one.figures.getWrites() + other.figures.getWrites())
                .setRequestBytes(one.figures.getRequestBytes() + other.figures.getRequestBytes())
                .setResponseBytes(one.figures.getResponseBytes() + other.figures.getResponseBytes())
                .setSum(one.figures.getSum() || other.figures.getSum())
                .setEstimated(one.figures.getEstimated() || other.figures.getEstimated())
                .build();
    return new Entry(figures, one.rate + other.rate, members);
  }

  /// Returns the requests or bytes a second of an entry of `top`: over the whole window or over its
  /// last seconds, whichever is higher. So a load that has just begun leads at once.
  public static double rate(TopEntry entry, TopResponse top, TopRequest.Order order) {
    boolean bytes = order == TopRequest.Order.BYTES;
    long all =
        bytes
            ? entry.getRequestBytes() + entry.getResponseBytes()
            : entry.getReads() + entry.getWrites();
    long recent = bytes ? entry.getRecentBytes() : entry.getRecentRequests();
    return Math.max(
        perSecond(all, top.getWindowMillis()), perSecond(recent, top.getRecentMillis()));
  }

  /// A member that has just started would have a huge rate from a few requests.
  static double perSecond(long amount, long millis) {
    return amount / Math.max(1, millis / 1e3);
  }

  @Override
  public JsonObject json() {
    JsonObject json = new JsonObject();
    json.addProperty("by", by.word());
    json.addProperty("sort", order.name().toLowerCase(Locale.ROOT));
    json.addProperty("seconds", seconds);
    json.add("total", figures(new JsonObject(), total));
    json.add("entries", Report.array(entries, this::json));
    json.add("notes", Report.array(notes));
    return json;
  }

  private JsonObject json(Entry entry) {
    JsonObject json = new JsonObject();
    json.addProperty("name", SafeText.of(entry.figures.getName()));
    figures(json, entry).addProperty("estimated", entry.figures.getEstimated());
    if (!writesOnly) {
      json.addProperty("sum", entry.figures.getSum());
      json.addProperty("example", SafeText.of(entry.figures.getExample()));
      json.add("members", Report.array(entry.members));
    }
    return json;
  }

  private JsonObject figures(JsonObject json, Entry entry) {
    TopEntry figures = entry.figures;
    json.addProperty("rate", entry.rate);
    json.addProperty("writes", figures.getWrites());
    if (!writesOnly) {
      json.addProperty("reads", figures.getReads());
      json.addProperty("request_bytes", figures.getRequestBytes());
      json.addProperty("response_bytes", figures.getResponseBytes());
    }
    return json;
  }

  @Override
  public Columns table() {
    List<List<String>> rows = entries.stream().map(this::row).toList();
    String rate = order == TopRequest.Order.BYTES ? "BYTES/S" : "REQUESTS/S";
    return writesOnly
        ? new Columns("rrl", List.of("WRITES/S", "SHARE", by.name()), rows)
        : new Columns(
            "rrlrrrrll",
            List.of(rate, "SHARE", by.name(), "READS", "WRITES", "IN", "OUT", "MEMBERS", "EXAMPLE"),
            rows);
  }

  private List<String> row(Entry entry) {
    TopEntry figures = entry.figures;
    String rate =
        (figures.getEstimated() ? "~" : "")
            + (order == TopRequest.Order.BYTES
                ? ByteSizes.format(Math.round(entry.rate))
                : Units.rate(entry.rate));
    String share = Units.percent(entry.rate, total.rate);
    String name = figures.getName().isEmpty() ? "(none)" : SafeText.of(figures.getName());
    if (figures.getSum()) {
      name += " (sum)";
    }
    return writesOnly
        ? List.of(rate, share, name)
        : List.of(
            rate,
            share,
            name,
            Units.count(figures.getReads()),
            Units.count(figures.getWrites()),
            ByteSizes.format(figures.getRequestBytes()),
            ByteSizes.format(figures.getResponseBytes()),
            String.join(",", entry.members),
            SafeText.of(figures.getExample()));
  }

  @Override
  public List<String> lines() {
    return lines("last " + Units.seconds(seconds));
  }

  /// Returns the lines under a heading that names the `time` which the figures cover.
  public List<String> lines(String time) {
    TopEntry all = total.figures;
    String head = time + ": " + Units.count(all.getWrites()) + " writes";
    if (!writesOnly) {
      head +=
          ", %s reads, %s in, %s out"
              .formatted(
                  Units.count(all.getReads()),
                  ByteSizes.format(all.getRequestBytes()),
                  ByteSizes.format(all.getResponseBytes()));
    }
    if (entries.stream().anyMatch(entry -> entry.figures.getEstimated())) {
      head += "; ~ marks estimates";
    }
    List<String> lines = new ArrayList<>(List.of(head));
    lines.addAll(table().lines());
    return lines;
  }
}
