package dev.etcdj.etcdctl.history;

import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.history.TimelineEntry.Kind;
import dev.etcdj.etcdctl.text.SafeText;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.etcdjpb.HistoryPeriod;
import dev.etcdj.proto.etcdjpb.HistorySample;
import dev.etcdj.proto.etcdjpb.PrefixUsage;
import dev.etcdj.proto.etcdjpb.TopEntry;
import dev.etcdj.proto.etcdjpb.TopRequest.Group;
import dev.etcdj.proto.etcdjpb.TopRequest.Order;
import dev.etcdj.proto.etcdjpb.TopResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Finds clients that do harm even while a member keeps up with them: a hot key, lists in a loop,
/// and a prefix that grows fast. The load of a healthy control plane matches none of the rules.
record TrafficRules(MemberHistory member, Episodes episodes) {
  /// Ten a second, for the minute of a ranking. A leader's lease is written every two seconds.
  private static final long HOT_WRITES = 600;

  /// An API server that starts reads each prefix once.
  private static final int MIN_PASSES = 4;

  private static final int MIN_LISTS = 10;
  private static final long MIN_BYTES_PER_LIST = 64_000;
  private static final long MIN_LISTED_BYTES = 50_000_000;

  /// At this rate an empty store reaches the default quota in about an hour.
  private static final long GROWTH_BYTES_PER_SECOND = 500_000;

  private static final long MIN_GROWTH_BYTES = 16_000_000;
  private static final int MIN_GROWTH_PERCENT = 2;

  static void check(MemberHistory member, Episodes episodes) {
    TrafficRules rules = new TrafficRules(member, episodes);
    for (HistoryPeriod period : member.periods()) {
      rules.hotKeys(period);
      rules.lists(period);
    }
    rules.growth();
  }

  private void hotKeys(HistoryPeriod period) {
    TopResponse top = MemberHistory.top(period, Group.KEY, Order.REQUESTS);
    for (TopEntry key : top.getEntriesList()) {
      if (key.getWrites() >= Math.max(HOT_WRITES, top.getTotal().getWrites() / 50)) {
        String evidence =
            "In %s, it had %s of the %s writes on %s, such as a %s."
                .formatted(
                    Units.seconds(top.getWindowMillis() / 1e3),
                    Units.count(key.getWrites()),
                    Units.count(top.getTotal().getWrites()),
                    member.name(),
                    SafeText.of(key.getExample()));
        episodes.add(
            key.getName(),
            key.getWrites(),
            ranked(
                    Kind.HOT_KEY,
                    period,
                    key,
                    "The key " + SafeText.of(key.getName()) + " was written very often.")
                .with(List.of(evidence), HistoryTimes.topBefore(period.getRankedMillis(), "key")));
      }
    }
  }

  /// A client's bytes include its watch events, and those of a prefix include all its clients. So
  /// both must be several times what the prefix holds.
  private void lists(HistoryPeriod period) {
    TopResponse clients = MemberHistory.top(period, Group.CLIENT, Order.BYTES);
    Optional<TopEntry> lister =
        clients.getEntriesList().stream()
            .filter(
                client ->
                    hasLargeReads(client)
                        && client.getReads() >= Math.max(MIN_LISTS, client.getWrites()))
            .max(Comparator.comparingLong(TopEntry::getResponseBytes));
    Optional<PrefixUsage> listed =
        period.getUsageList().stream()
            .filter(usage -> listedBytes(period, usage) >= repeatedBytes(usage))
            .max(
                Comparator.<PrefixUsage>comparingLong(usage -> listedBytes(period, usage))
                    .thenComparingInt(usage -> usage.getPrefix().size()));
    if (lister.isEmpty()
        || listed.isEmpty()
        || lister.get().getResponseBytes() < repeatedBytes(listed.get())) {
      return;
    }
    TopEntry client = lister.get();
    List<String> evidence =
        List.of(
            "In %s, %s sent it %s for %s reads; %s held %s."
                .formatted(
                    Units.seconds(clients.getWindowMillis() / 1e3),
                    member.name(),
                    Units.bytes(client.getResponseBytes()),
                    Units.count(client.getReads()),
                    describe(listed.get().getPrefix()),
                    Units.bytes(listed.get().getLiveBytes())),
            "One of its requests: " + SafeText.of(client.getExample()));
    episodes.add(
        client.getName(),
        client.getResponseBytes(),
        ranked(
                Kind.REPEATED_LISTS,
                period,
                client,
                "The client "
                    + SafeText.of(client.getName())
                    + " read the same keys again and again.")
            .with(
                evidence, HistoryTimes.topBefore(period.getRankedMillis(), "client --sort bytes")));
  }

  private static boolean hasLargeReads(TopEntry entry) {
    return entry.getResponseBytes() >= MIN_BYTES_PER_LIST * (entry.getReads() + entry.getWrites());
  }

  private static long repeatedBytes(PrefixUsage usage) {
    return Math.max(MIN_LISTED_BYTES, MIN_PASSES * usage.getLiveBytes());
  }

  /// A row that is a sum includes other rows, so it is not added to them.
  private static long listedBytes(HistoryPeriod period, PrefixUsage usage) {
    long rows = 0;
    long largestSum = 0;
    for (TopEntry prefix : MemberHistory.top(period, Group.PREFIX, Order.BYTES).getEntriesList()) {
      if (prefix.getName().startsWith(usage.getPrefix()) && prefix.getReads() >= MIN_PASSES) {
        if (prefix.getSum()) {
          largestSum = Math.max(largestSum, prefix.getResponseBytes());
        } else {
          rows += prefix.getResponseBytes();
        }
      }
    }
    return Math.max(rows, largestSum);
  }

  private TimelineEntry ranked(Kind kind, HistoryPeriod period, TopEntry entry, String summary) {
    long end = period.getRankedMillis();
    // A steady load has at least a twelfth of its requests in the recent part of a ranking.
    boolean continues = entry.getRecentRequests() * 24 > entry.getReads() + entry.getWrites();
    return TimelineEntry.lasting(kind, "", MemberHistory.rankedFrom(period), end, summary)
        .notOverIf(continues && isLatest(end));
  }

  private boolean isLatest(long millis) {
    List<HistorySample> samples = member.samples();
    return !samples.isEmpty()
        && samples.getLast().getTimeMillis() == millis
        && !member.startedAfter(millis);
  }

  private void growth() {
    List<HistorySample> run = new ArrayList<>();
    for (HistorySample sample : member.samples()) {
      if (sample.getGrownBytes() * 1_000 > GROWTH_BYTES_PER_SECOND * sample.getDurationMillis()) {
        run.add(sample);
      } else {
        addGrowth(run);
        run.clear();
      }
    }
    addGrowth(run);
  }

  /// All members see the store grow, but only those that took the writes can name the prefix. So
  /// the longest name is used.
  private void addGrowth(List<HistorySample> run) {
    Map<ByteString, Long> grown = new HashMap<>();
    run.forEach(sample -> grown.merge(sample.getGrownPrefix(), sample.getGrownBytes(), Long::sum));
    long total = run.stream().mapToLong(HistorySample::getGrownBytes).sum();
    if (total < MIN_GROWTH_BYTES
        || total * 100 < run.getLast().getLiveBytes() * MIN_GROWTH_PERCENT) {
      return;
    }
    Map.Entry<ByteString, Long> most =
        Collections.max(grown.entrySet(), Map.Entry.comparingByValue());
    long start = run.getFirst().getTimeMillis() - run.getFirst().getDurationMillis();
    long end = run.getLast().getTimeMillis();
    String summary =
        "About %s were added to %s."
            .formatted(Units.bytes(most.getValue()), describe(most.getKey()));
    String evidence =
        "The store grew by about %s in %s, to %s of keys and values."
            .formatted(
                Units.bytes(total),
                Units.seconds((end - start) / 1e3),
                Units.bytes(run.getLast().getLiveBytes()));
    episodes.add(
        "",
        most.getKey().size(),
        TimelineEntry.lasting(Kind.GROWTH, "", start, end, summary)
            .notOverIf(isLatest(end))
            .with(List.of(evidence), HistoryTimes.topBefore(end, "prefix --sort bytes")));
  }

  private static String describe(ByteString prefix) {
    return prefix.isEmpty() ? "the store" : "the prefix " + SafeText.of(prefix);
  }
}
