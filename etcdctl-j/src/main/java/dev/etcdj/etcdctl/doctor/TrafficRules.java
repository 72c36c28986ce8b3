package dev.etcdj.etcdctl.doctor;

import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.doctor.Finding.Kind;
import dev.etcdj.etcdctl.doctor.Finding.Severity;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Detail;
import dev.etcdj.etcdctl.history.MemberHistory;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.etcdjpb.HistoryPeriod;
import dev.etcdj.proto.etcdjpb.HistorySample;
import dev.etcdj.proto.etcdjpb.PrefixUsage;
import dev.etcdj.proto.etcdjpb.TopEntry;
import dev.etcdj.proto.etcdjpb.TopRequest.Group;
import dev.etcdj.proto.etcdjpb.TopRequest.Order;
import dev.etcdj.proto.etcdjpb.TopResponse;
import dev.etcdj.proto.text.ByteSizes;
import dev.etcdj.proto.text.SafeText;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Finds clients that do harm even while a member keeps up with them: a hot key, lists in a loop,
/// and a prefix that grows fast. The load of a healthy control plane matches none of the rules.
final class TrafficRules {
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

  private final NextSteps next;

  TrafficRules(NextSteps next) {
    this.next = next;
  }

  List<Finding> check(List<MemberCheckup> members) {
    List<Finding> findings = new ArrayList<>();
    for (MemberCheckup member : members) {
      findings.addAll(hotKeys(member));
      lists(member).ifPresent(findings::add);
    }
    // All members see the store grow, but only those that took the writes can name the prefix.
    members.stream()
        .flatMap(member -> growth(member).stream())
        .max(Comparator.comparingInt(finding -> finding.subject().length()))
        .ifPresent(findings::add);
    return findings;
  }

  private List<Finding> hotKeys(MemberCheckup member) {
    List<Finding> findings = new ArrayList<>();
    TopResponse top = MemberHistory.top(member.get(Detail.TRAFFIC), Group.KEY, Order.REQUESTS);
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
        String name = SafeText.of(key.getName());
        findings.add(
            warning(
                    Kind.FREQUENT_WRITES,
                    "The key " + name + " is written very often.",
                    List.of(evidence),
                    "key")
                .about(name));
      }
    }
    return findings;
  }

  /// A client's bytes include its watch events, and those of a prefix include all its clients. So
  /// both must be several times what the prefix holds.
  private Optional<Finding> lists(MemberCheckup member) {
    HistoryPeriod period = member.get(Detail.TRAFFIC);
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
      return Optional.empty();
    }
    TopEntry client = lister.get();
    List<String> evidence =
        List.of(
            "In %s, %s sent it %s for %s reads; %s held %s."
                .formatted(
                    Units.seconds(clients.getWindowMillis() / 1e3),
                    member.name(),
                    ByteSizes.format(client.getResponseBytes()),
                    Units.count(client.getReads()),
                    describe(listed.get().getPrefix()),
                    ByteSizes.format(listed.get().getLiveBytes())),
            "One of its requests: " + SafeText.of(client.getExample()));
    String name = SafeText.of(client.getName());
    return Optional.of(
        warning(
                Kind.REPEATED_LISTS,
                "The client " + name + " reads the same keys again and again.",
                evidence,
                "client --sort bytes")
            .about(name));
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

  private Optional<Finding> growth(MemberCheckup member) {
    List<HistorySample> run =
        member.get(Detail.TRAFFIC).getSamplesList().reversed().stream()
            .takeWhile(
                sample ->
                    sample.getGrownBytes() * 1_000
                        > GROWTH_BYTES_PER_SECOND * sample.getDurationMillis())
            .toList()
            .reversed();
    Map<ByteString, Long> grown = new HashMap<>();
    run.forEach(sample -> grown.merge(sample.getGrownPrefix(), sample.getGrownBytes(), Long::sum));
    long total = run.stream().mapToLong(HistorySample::getGrownBytes).sum();
    if (total < MIN_GROWTH_BYTES
        || total * 100 < run.getLast().getLiveBytes() * MIN_GROWTH_PERCENT) {
      return Optional.empty();
    }
    Map.Entry<ByteString, Long> most =
        Collections.max(grown.entrySet(), Map.Entry.comparingByValue());
    long start = run.getFirst().getTimeMillis() - run.getFirst().getDurationMillis();
    long end = run.getLast().getTimeMillis();
    String summary =
        "About %s were added to %s."
            .formatted(ByteSizes.format(most.getValue()), describe(most.getKey()));
    String evidence =
        "The store grew by about %s in %s, to %s of keys and values."
            .formatted(
                ByteSizes.format(total),
                Units.seconds((end - start) / 1e3),
                ByteSizes.format(run.getLast().getLiveBytes()));
    return Optional.of(
        warning(Kind.GROWTH, summary, List.of(evidence), "prefix --sort bytes")
            .about(SafeText.of(most.getKey())));
  }

  private Finding warning(Kind kind, String summary, List<String> evidence, String ranking) {
    return new Finding(
        Severity.WARNING,
        kind,
        "",
        summary,
        evidence,
        next.read(
            "top --by " + ranking, "unless you expect this load, throttle or stop its sender"));
  }

  private static String describe(ByteString prefix) {
    return prefix.isEmpty() ? "the store" : "the prefix " + SafeText.of(prefix);
  }
}
