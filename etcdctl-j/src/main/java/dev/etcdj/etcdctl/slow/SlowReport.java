package dev.etcdj.etcdctl.slow;

import com.google.gson.JsonObject;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.etcdctl.inspect.MetricsPage;
import dev.etcdj.etcdctl.inspect.Reply;
import dev.etcdj.etcdctl.inspect.Report;
import dev.etcdj.etcdctl.text.Columns;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.etcdjpb.RequestStage;
import dev.etcdj.proto.etcdjpb.SlowRequest;
import dev.etcdj.proto.etcdjpb.SlowRequestsResponse;
import dev.etcdj.proto.text.ByteSizes;
import dev.etcdj.proto.text.SafeText;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// The latest slow requests of all members, the newest first.
///
/// @param time when the members were asked
/// @param thresholdSeconds the lowest of the members' thresholds
/// @param total the number of slow requests since the members started
public record SlowReport(
    Instant time, List<Entry> entries, double thresholdSeconds, long total, List<String> notes)
    implements Report {

  /// A request, and the member that served it.
  public record Entry(String member, SlowRequest request) {}

  /// Asks the members. Those that do not respond are named in the notes.
  ///
  /// @param since leaves out requests that ended longer ago; zero leaves out none
  /// @throws Failure if no member provides its slow requests
  /// @throws dev.etcdj.proto.status.EtcdException if no member responds
  public static SlowReport read(ClusterInspector cluster, int limit, Duration since) {
    List<Reply<SlowRequestsResponse>> replies =
        cluster.askAll(member -> member.slowRequests(limit));
    List<String> notes = new ArrayList<>(Reply.missing("slow requests", replies));
    replies.stream().filter(Reply::isUnsupported).forEach(reply -> notes.add(hint(reply.member())));
    if (replies.stream().noneMatch(Reply::isOk)) {
      throw new Failure(Failure.ERROR, String.join("\n", notes));
    }
    Instant now = Instant.now();
    long oldestMillis = since.isZero() ? 0 : now.minus(since).toEpochMilli();
    List<Entry> entries = new ArrayList<>();
    long thresholdMicros = Long.MAX_VALUE;
    long total = 0;
    for (Reply<SlowRequestsResponse> reply : replies) {
      if (reply.isOk()) {
        thresholdMicros = Math.min(thresholdMicros, reply.get().getThresholdMicros());
        total += reply.get().getTotal();
        reply.get().getRequestsList().stream()
            .filter(request -> endMillis(request) >= oldestMillis)
            .forEach(request -> entries.add(new Entry(reply.member().name(), request)));
      }
    }
    entries.sort(Comparator.comparingLong(entry -> -endMillis(entry.request)));
    return new SlowReport(
        now, entries.stream().limit(limit).toList(), thresholdMicros / 1e6, total, notes);
  }

  private static long endMillis(SlowRequest request) {
    return request.getTimeMillis() + request.getDurationMicros() / 1_000;
  }

  private static String hint(MemberInspector member) {
    MetricsPage page = Reply.of(member, MemberInspector::metrics).orElse(MetricsPage.EMPTY);
    String search = "Search the log of " + member.name() + " for \"took too long\"";
    return page.has("etcd_server_slow_apply_total")
        ? "%s; its metrics count %d slow applies since it started."
            .formatted(search, (long) page.sum("etcd_server_slow_apply_total"))
        : search + ".";
  }

  @Override
  public JsonObject json() {
    JsonObject json = new JsonObject();
    json.addProperty("threshold_seconds", thresholdSeconds);
    json.addProperty("total", total);
    json.add("requests", Report.array(entries, SlowReport::json));
    json.add("notes", Report.array(notes));
    return json;
  }

  private static JsonObject json(Entry entry) {
    SlowRequest request = entry.request;
    JsonObject json = new JsonObject();
    json.addProperty("time", Instant.ofEpochMilli(request.getTimeMillis()).toString());
    json.addProperty("member", entry.member);
    json.addProperty("seconds", request.getDurationMicros() / 1e6);
    json.addProperty("method", SafeText.of(request.getMethod()));
    json.addProperty("address", SafeText.of(request.getAddress()));
    json.addProperty("user", SafeText.of(request.getUser()));
    json.addProperty("key", SafeText.of(request.getKey()));
    json.addProperty("range_end", SafeText.of(request.getRangeEnd()));
    json.addProperty("request_count", request.getRequestCount());
    json.addProperty("request_bytes", request.getRequestBytes());
    json.addProperty("response_count", request.getResponseCount());
    json.addProperty("response_bytes", request.getResponseBytes());
    json.addProperty("error", SafeText.of(request.getError()));
    json.addProperty("content", SafeText.of(request.getContent()));
    JsonObject stages = new JsonObject();
    for (RequestStage stage : request.getStagesList()) {
      stages.addProperty(SafeText.of(stage.getName()), stage.getMicros() / 1e6);
    }
    json.add("stages", stages);
    return json;
  }

  @Override
  public Columns table() {
    return new Columns(
        "rrllllrrl",
        List.of("AGO", "TOOK", "MOSTLY IN", "MEMBER", "CLIENT", "METHOD", "IN", "OUT", "KEY"),
        entries.stream().map(this::row).toList());
  }

  private List<String> row(Entry entry) {
    SlowRequest request = entry.request;
    String method = request.getMethod();
    String user = request.getUser().isEmpty() ? "" : request.getUser() + "@";
    long agoSeconds = Math.max(0, time.toEpochMilli() - endMillis(request)) / 1_000;
    String keys =
        request.getResponseCount() > 1
            ? " (" + Units.count(request.getResponseCount()) + " keys)"
            : "";
    String error = request.getError().isEmpty() ? "" : " failed: " + request.getError();
    return List.of(
        Units.seconds((double) agoSeconds),
        Units.seconds(request.getDurationMicros() / 1e6),
        request.getStagesList().stream()
            .max(Comparator.comparingLong(RequestStage::getMicros))
            .map(
                stage ->
                    SafeText.of(stage.getName()) + " " + Units.seconds(stage.getMicros() / 1e6))
            .orElse("-"),
        entry.member,
        SafeText.of(user + request.getAddress()),
        SafeText.of(method.substring(method.lastIndexOf('/') + 1)),
        ByteSizes.format(request.getRequestBytes()),
        ByteSizes.format(request.getResponseBytes()),
        SafeText.range(request.getKey(), request.getRangeEnd()) + keys + SafeText.of(error));
  }

  @Override
  public List<String> lines() {
    List<String> lines = new ArrayList<>();
    lines.add(
        "requests slower than %s: %s since the members started, %d listed"
            .formatted(Units.seconds(thresholdSeconds), Units.count(total), entries.size()));
    if (!entries.isEmpty()) {
      lines.addAll(table().lines());
    }
    return lines;
  }
}
