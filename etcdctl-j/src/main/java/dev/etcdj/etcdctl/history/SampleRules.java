package dev.etcdj.etcdctl.history;

import dev.etcdj.etcdctl.history.TimelineEntry.Kind;
import dev.etcdj.etcdctl.text.SafeText;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.etcdctl.top.RequestRanking;
import dev.etcdj.etcdctl.top.WatcherRanking;
import dev.etcdj.proto.etcdjpb.HistoryLatency;
import dev.etcdj.proto.etcdjpb.HistorySample;
import dev.etcdj.proto.etcdjpb.TopEntry;
import dev.etcdj.proto.etcdjpb.TopRequest.Group;
import dev.etcdj.proto.etcdjpb.TopRequest.Order;
import dev.etcdj.proto.etcdjpb.TopResponse;
import dev.etcdj.proto.etcdjpb.WatchStreamInfo;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/// Finds trouble in one sample: a slow disk, failed or slow requests, and a stalled watcher.
///
/// @param isLatest whether its trouble is not over, as far as the history knows
record SampleRules(
    MemberHistory member, HistorySample sample, boolean isLatest, Episodes episodes) {
  private static final long SLOW_FSYNC_MICROS = 32_000;
  private static final long STALL_MICROS = 1_000_000;
  private static final int MIN_FSYNCS = 3;
  private static final long STALLED_WATCH_MILLIS = 5_000;

  /// Fewer slow or failed requests than this, or than a tenth of all, are not reported.
  private static final int MIN_REQUESTS = 10;

  /// The other codes are answers to what the client has asked, such as a compacted revision.
  private static final Set<String> SERVER_ERRORS =
      Set.of(
          "Unknown",
          "DeadlineExceeded",
          "ResourceExhausted",
          "Internal",
          "Unavailable",
          "DataLoss");

  static void check(MemberHistory member, Episodes episodes) {
    List<HistorySample> samples = member.samples();
    for (int i = 0; i < samples.size(); i++) {
      HistorySample sample = samples.get(i);
      boolean isLatest = i == samples.size() - 1 && !member.startedAfter(sample.getTimeMillis());
      SampleRules rules = new SampleRules(member, sample, isLatest, episodes);
      rules.disk();
      rules.garbageCollection();
      rules.failures();
      rules.denials();
      rules.slowRequests();
      rules.watcher();
    }
  }

  private void disk() {
    HistoryLatency fsyncs = sample.getFsyncs();
    if ((fsyncs.getCount() >= MIN_FSYNCS && fsyncs.getP50Micros() > SLOW_FSYNC_MICROS)
        || fsyncs.getMaxMicros() >= STALL_MICROS) {
      slowDisk(fsyncs, "WAL fsyncs");
    } else if (sample.getCommits().getP50Micros() >= STALL_MICROS) {
      slowDisk(sample.getCommits(), "commits of its store");
    }
  }

  private void slowDisk(HistoryLatency latency, String what) {
    String evidence =
        "the median of %s %s was about %s, and the longest took over %s"
            .formatted(
                Units.count(latency.getCount()),
                what,
                micros(latency.getP50Micros()),
                micros(latency.getMaxMicros()));
    episodes.add(
        "",
        latency.getSumMicros(),
        entry(Kind.SLOW_DISK, "The disk of " + member.name() + " was slow.")
            .with(List.of(atWorst(evidence)), ""));
  }

  private void garbageCollection() {
    long paused = sample.getGcPauseMillis();
    if (paused >= Math.max(1_000, sample.getDurationMillis() / 5)) {
      addWithClient(
          Kind.GC,
          paused,
          "Garbage collection slowed " + member.name() + " down.",
          "it paused for %s, with %s of heap in use"
              .formatted(micros(paused * 1_000), Units.bytes(sample.getHeapBytes())));
    }
  }

  private void failures() {
    long refused = sum(sample.getRefusalsMap());
    if (refused > 0) {
      addWithClient(
          Kind.OVERLOAD,
          refused,
          member.name() + " refused requests.",
          "the reasons were " + list(sample.getRefusalsMap()));
    }
    sample
        .getQuotaRefusalsMap()
        .forEach(
            (prefix, writes) ->
                episodes.add(
                    prefix,
                    writes,
                    entry(
                            Kind.PREFIX_QUOTA,
                            "The quota of %s refused writes on %s."
                                .formatted(SafeText.of(prefix), member.name()))
                        .with(
                            List.of(atWorst("it refused " + Units.count(writes))),
                            top("prefix --sort bytes"))));
    Map<String, Long> errors = new HashMap<>(sample.getErrorsMap());
    errors.keySet().retainAll(SERVER_ERRORS);
    if (areMany(sum(errors) - refused - sum(sample.getQuotaRefusalsMap()))) {
      addWithClient(
          Kind.ERRORS,
          sum(errors),
          "Requests failed on " + member.name() + ".",
          "the errors of %s requests were %s"
              .formatted(Units.count(sample.getRequests()), list(errors)));
    }
  }

  /// An expired token is routine: the client logs in again. So `Unauthenticated` does not count.
  private void denials() {
    long logins = sample.getRefusedLogins();
    long denied = sample.getErrorsOrDefault("PermissionDenied", 0);
    if (logins >= MIN_REQUESTS || areMany(denied)) {
      String figures =
          "%s logins failed, and %s of %s requests had no permission"
              .formatted(
                  Units.count(logins), Units.count(denied), Units.count(sample.getRequests()));
      episodes.add(
          "",
          logins + denied,
          entry(Kind.DENIED, member.name() + " denied clients access.")
              .with(List.of(atWorst(figures)), top("client")));
    }
  }

  private void slowRequests() {
    long slow = sample.getSlowRequests();
    if (areMany(slow)) {
      addWithClient(
          Kind.SLOW_REQUESTS,
          slow,
          member.name() + " responded slowly.",
          Units.count(slow) + " requests were slow");
    }
  }

  private void watcher() {
    WatchStreamInfo stream = sample.getSlowestWatch();
    if (stream.getStalledMillis() >= STALLED_WATCH_MILLIS) {
      String user =
          stream.getUser().isEmpty() ? "" : " (user " + SafeText.of(stream.getUser()) + ")";
      String summary =
          "The client %s%s did not read its watch events from %s."
              .formatted(SafeText.of(stream.getAddress()), user, member.name());
      String evidence =
          "It was %s revisions behind on %s"
              .formatted(Units.count(stream.getBacklogRevisions()), WatcherRanking.ranges(stream));
      episodes.add(
          stream.getAddress(),
          stream.getStalledMillis(),
          entry(Kind.STALLED_WATCHER, summary, stream.getStalledMillis())
              .with(List.of(evidence), ""));
    }
  }

  /// Adds trouble that a client's load can cause, with the busiest client of that time.
  private void addWithClient(Kind kind, long weight, String summary, String figures) {
    List<String> evidence = new ArrayList<>(List.of(atWorst(figures)));
    TopResponse top =
        member
            .rankedAt(sample.getTimeMillis())
            .map(period -> MemberHistory.top(period, Group.CLIENT, Order.BYTES))
            .orElse(TopResponse.getDefaultInstance());
    if (top.getEntriesCount() > 0) {
      TopEntry first = top.getEntries(0);
      evidence.add(
          "The busiest client was %s, with %s of the bytes: %s"
              .formatted(
                  SafeText.of(first.getName()),
                  Units.percent(
                      RequestRanking.rate(first, top, Order.BYTES),
                      RequestRanking.rate(top.getTotal(), top, Order.BYTES)),
                  SafeText.of(first.getExample())));
    }
    episodes.add("", weight, entry(kind, summary).with(evidence, top("client --sort bytes")));
  }

  private boolean areMany(long requests) {
    return requests >= Math.max(MIN_REQUESTS, sample.getRequests() / 10);
  }

  private TimelineEntry entry(Kind kind, String summary) {
    return entry(kind, summary, sample.getDurationMillis());
  }

  private TimelineEntry entry(Kind kind, String summary, long millis) {
    long end = sample.getTimeMillis();
    return TimelineEntry.lasting(kind, member.name(), end - millis, end, summary)
        .notOverIf(isLatest);
  }

  private String atWorst(String clause) {
    return "In the worst %s, %s.".formatted(micros(sample.getDurationMillis() * 1_000), clause);
  }

  private String top(String ranking) {
    return HistoryTimes.topBefore(sample.getTimeMillis(), ranking);
  }

  private static String micros(long micros) {
    return Units.seconds(micros / 1e6);
  }

  private static long sum(Map<String, Long> counts) {
    return counts.values().stream().mapToLong(Long::longValue).sum();
  }

  private static String list(Map<String, Long> counts) {
    return counts.entrySet().stream()
        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
        .map(count -> SafeText.of(count.getKey()) + " (" + Units.count(count.getValue()) + ")")
        .collect(Collectors.joining(", "));
  }
}
