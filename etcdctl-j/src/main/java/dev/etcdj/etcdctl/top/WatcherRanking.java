package dev.etcdj.etcdctl.top;

import com.google.gson.JsonObject;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.etcdctl.inspect.MetricsPage;
import dev.etcdj.etcdctl.inspect.Reply;
import dev.etcdj.etcdctl.inspect.Report;
import dev.etcdj.etcdctl.text.Columns;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.etcdjpb.WatchStreamInfo;
import dev.etcdj.proto.etcdjpb.WatchStreamsResponse;
import dev.etcdj.proto.etcdjpb.WatchedRange;
import dev.etcdj.proto.text.ByteSizes;
import dev.etcdj.proto.text.SafeText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// The watch streams of all members: first those whose client does not read, then those with the
/// largest backlog, then those that were sent the most.
///
/// @param streams how many are open, listed or not
/// @param watchers how many those streams carry
public record WatcherRanking(List<Entry> entries, long streams, long watchers, List<String> notes)
    implements Report {
  private static final Comparator<Entry> WORST_FIRST =
      Comparator.<Entry>comparingLong(entry -> entry.stream.getStalledMillis())
          .thenComparingLong(entry -> entry.stream.getBacklogRevisions())
          .thenComparingLong(entry -> entry.stream.getSentBytes())
          .reversed();

  /// A stream, and the member that serves it.
  public record Entry(String member, WatchStreamInfo stream) {}

  static WatcherRanking read(ClusterInspector cluster, int limit) {
    List<Reply<WatchStreamsResponse>> replies =
        cluster.askAll(member -> member.watchStreams(limit));
    List<String> notes = new ArrayList<>(Reply.missing("watch streams", replies));
    if (replies.stream().noneMatch(reply -> reply.isOk() || reply.isUnsupported())) {
      throw new Failure(Failure.ERROR, String.join(" ", notes));
    }
    List<Entry> entries = new ArrayList<>();
    List<String> behind = new ArrayList<>();
    long streams = 0;
    long watchers = 0;
    for (Reply<WatchStreamsResponse> reply : replies) {
      String name = reply.member().name();
      if (reply.isOk()) {
        reply.get().getStreamsList().forEach(stream -> entries.add(new Entry(name, stream)));
        streams += reply.get().getTotalStreams();
        watchers += reply.get().getTotalWatchers();
      } else if (reply.isUnsupported()) {
        MetricsPage page =
            Reply.of(reply.member(), MemberInspector::metrics).orElse(MetricsPage.EMPTY);
        if (page.has("etcd_debugging_mvcc_watcher_total")) {
          long open = (long) page.sum("etcd_debugging_mvcc_watcher_total");
          long slow = (long) page.sum("etcd_debugging_mvcc_slow_watcher_total");
          streams += (long) page.sum("etcd_debugging_mvcc_watch_stream_total");
          watchers += open;
          behind.add("%d of %d on %s".formatted(slow, open, name));
        }
      }
    }
    if (!behind.isEmpty()) {
      notes.add("By the metrics, these watchers are behind: " + String.join(", ", behind) + ".");
    }
    return new WatcherRanking(
        entries.stream().sorted(WORST_FIRST).limit(limit).toList(), streams, watchers, notes);
  }

  /// Returns the range of the watcher that is furthest behind, and how many others there are.
  public static String ranges(WatchStreamInfo stream) {
    if (stream.getRangesCount() == 0) {
      return "";
    }
    WatchedRange first = stream.getRanges(0);
    return SafeText.range(first.getKey(), first.getRangeEnd())
        + (stream.getWatchers() > 1 ? " and " + (stream.getWatchers() - 1) + " more" : "");
  }

  @Override
  public JsonObject json() {
    JsonObject json = new JsonObject();
    json.addProperty("by", Rankings.By.WATCHER.word());
    json.addProperty("streams", streams);
    json.addProperty("watchers", watchers);
    json.add("entries", Report.array(entries, WatcherRanking::json));
    json.add("notes", Report.array(notes));
    return json;
  }

  private static JsonObject json(Entry entry) {
    WatchStreamInfo stream = entry.stream;
    JsonObject json = new JsonObject();
    json.addProperty("address", SafeText.of(stream.getAddress()));
    json.addProperty("user", SafeText.of(stream.getUser()));
    json.addProperty("member", entry.member);
    json.addProperty("watchers", stream.getWatchers());
    json.addProperty("backlog_revisions", stream.getBacklogRevisions());
    json.addProperty("stalled_seconds", stream.getStalledMillis() / 1e3);
    json.addProperty("sent_bytes", stream.getSentBytes());
    json.addProperty("age_seconds", stream.getAgeMillis() / 1e3);
    json.add("ranges", Report.array(stream.getRangesList(), WatcherRanking::json));
    return json;
  }

  private static JsonObject json(WatchedRange range) {
    JsonObject json = new JsonObject();
    json.addProperty("key", SafeText.of(range.getKey()));
    json.addProperty("range_end", SafeText.of(range.getRangeEnd()));
    json.addProperty("backlog_revisions", range.getBacklogRevisions());
    return json;
  }

  @Override
  public Columns table() {
    return new Columns(
        "rrrrllll",
        List.of("STALLED", "BEHIND", "SENT", "AGE", "MEMBER", "CLIENT", "USER", "WATCHES"),
        entries.stream().map(WatcherRanking::row).toList());
  }

  private static List<String> row(Entry entry) {
    WatchStreamInfo stream = entry.stream;
    return List.of(
        stream.getStalledMillis() == 0 ? "-" : Units.seconds(stream.getStalledMillis() / 1e3),
        Units.count(stream.getBacklogRevisions()),
        ByteSizes.format(stream.getSentBytes()),
        Units.seconds(stream.getAgeMillis() / 1e3),
        entry.member,
        SafeText.of(stream.getAddress()),
        stream.getUser().isEmpty() ? "-" : SafeText.of(stream.getUser()),
        ranges(stream));
  }

  @Override
  public List<String> lines() {
    List<String> lines = new ArrayList<>();
    lines.add(
        "watch streams: %s, watchers: %s".formatted(Units.count(streams), Units.count(watchers)));
    lines.addAll(table().lines());
    return lines;
  }
}
