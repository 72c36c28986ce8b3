package dev.etcdj.etcdctl.top;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.inspect.Report;
import dev.etcdj.etcdctl.text.Columns;
import dev.etcdj.etcdctl.text.SafeText;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.etcdjpb.TopEntry;
import dev.etcdj.proto.etcdjpb.TopRequest;
import dev.etcdj.proto.etcdjpb.TopResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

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
    TopEntry total,
    boolean writesOnly,
    List<String> notes)
    implements Report {

  /// One line of the ranking.
  ///
  /// @param members those that served its requests
  public record Entry(TopEntry figures, List<String> members) {}

  /// Adds up the members' rankings.
  ///
  /// @param responses by member name
  static RequestRanking merge(
      Rankings.By by,
      TopRequest.Order order,
      int limit,
      Map<String, TopResponse> responses,
      List<String> notes) {
    Map<ByteString, Entry> entries = new LinkedHashMap<>();
    TopEntry total = TopEntry.getDefaultInstance();
    long millis = 0;
    for (Map.Entry<String, TopResponse> response : responses.entrySet()) {
      total = sum(total, response.getValue().getTotal());
      millis = Math.max(millis, response.getValue().getWindowMillis());
      for (TopEntry entry : response.getValue().getEntriesList()) {
        entries.merge(
            entry.getName(), new Entry(entry, List.of(response.getKey())), RequestRanking::sum);
      }
    }
    List<Entry> largest =
        entries.values().stream()
            .sorted(Comparator.comparingLong(entry -> -weight(entry.figures, order)))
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
    return new Entry(sum(one.figures, other.figures), members);
  }

  private static TopEntry sum(TopEntry one, TopEntry other) {
    boolean isBusier =
        weight(one, TopRequest.Order.REQUESTS) >= weight(other, TopRequest.Order.REQUESTS);
    return (isBusier ? one : other)
        .toBuilder()
            .setReads(one.getReads() + other.getReads())
            .setWrites(one.getWrites() + other.getWrites())
            .setRequestBytes(one.getRequestBytes() + other.getRequestBytes())
            .setResponseBytes(one.getResponseBytes() + other.getResponseBytes())
            .setEstimated(one.getEstimated() || other.getEstimated())
            .build();
  }

  /// Returns the number of requests or bytes of `entry`.
  public static long weight(TopEntry entry, TopRequest.Order order) {
    return order == TopRequest.Order.BYTES
        ? entry.getRequestBytes() + entry.getResponseBytes()
        : entry.getReads() + entry.getWrites();
  }

  @Override
  public JsonObject json() {
    JsonObject json = new JsonObject();
    json.addProperty("by", by.word());
    json.addProperty("seconds", seconds);
    json.add("total", figures(new JsonObject(), total));
    json.add("entries", Report.array(entries, this::json));
    json.add("notes", Report.array(notes));
    return json;
  }

  private JsonObject json(Entry entry) {
    JsonObject json = new JsonObject();
    json.addProperty("name", SafeText.of(entry.figures.getName()));
    figures(json, entry.figures).addProperty("estimated", entry.figures.getEstimated());
    if (!writesOnly) {
      json.addProperty("example", SafeText.of(entry.figures.getExample()));
      json.add("members", Report.array(entry.members));
    }
    return json;
  }

  private JsonObject figures(JsonObject json, TopEntry figures) {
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
    return writesOnly
        ? new Columns("rrl", List.of("SHARE", "WRITES", by.name()), rows)
        : new Columns(
            "rrrrrlll",
            List.of("SHARE", "READS", "WRITES", "IN", "OUT", "MEMBERS", by.name(), "EXAMPLE"),
            rows);
  }

  private List<String> row(Entry entry) {
    TopEntry figures = entry.figures;
    String share =
        (figures.getEstimated() ? "~" : "")
            + Units.percent((double) weight(figures, order), (double) weight(total, order));
    String name = figures.getName().isEmpty() ? "(none)" : SafeText.of(figures.getName());
    return writesOnly
        ? List.of(share, Units.count(figures.getWrites()), name)
        : List.of(
            share,
            Units.count(figures.getReads()),
            Units.count(figures.getWrites()),
            Units.bytes(figures.getRequestBytes()),
            Units.bytes(figures.getResponseBytes()),
            String.join(",", entry.members),
            name,
            SafeText.of(figures.getExample()));
  }

  @Override
  public List<String> lines() {
    String head =
        "last %s: %s writes".formatted(Units.seconds(seconds), Units.count(total.getWrites()));
    if (!writesOnly) {
      head +=
          ", %s reads, %s in, %s out; sorted by %s"
              .formatted(
                  Units.count(total.getReads()),
                  Units.bytes(total.getRequestBytes()),
                  Units.bytes(total.getResponseBytes()),
                  order == TopRequest.Order.BYTES ? "bytes" : "requests");
    }
    if (entries.stream().anyMatch(entry -> entry.figures.getEstimated())) {
      head += "; ~ marks estimates";
    }
    List<String> lines = new ArrayList<>(List.of(head));
    lines.addAll(table().lines());
    return lines;
  }
}
