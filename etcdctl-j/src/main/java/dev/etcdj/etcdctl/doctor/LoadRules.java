package dev.etcdj.etcdctl.doctor;

import dev.etcdj.etcdctl.doctor.Finding.Check;
import dev.etcdj.etcdctl.doctor.Finding.Kind;
import dev.etcdj.etcdctl.doctor.Finding.Severity;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Detail;
import dev.etcdj.etcdctl.inspect.Buckets;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.etcdctl.top.RequestRanking;
import dev.etcdj.etcdctl.top.WatcherRanking;
import dev.etcdj.proto.etcdjpb.TopEntry;
import dev.etcdj.proto.etcdjpb.TopRequest.Order;
import dev.etcdj.proto.etcdjpb.TopResponse;
import dev.etcdj.proto.etcdjpb.WatchStreamInfo;
import dev.etcdj.proto.text.ByteSizes;
import dev.etcdj.proto.text.SafeText;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Finds overloaded members, the clients and keys that dominate them, and stalled watchers.
final class LoadRules {
  private static final String REFUSED = "etcdj_server_requests_refused_total";
  private static final String REQUESTS = "etcd_server_request_duration_seconds";
  private static final String CALLS = "grpc_server_handling_seconds";
  private static final String SLOW_WATCHERS = "etcd_debugging_mvcc_slow_watcher_total";

  private static final double SLOW_REQUEST_SECONDS = 0.512;
  private static final int MIN_SLOW_REQUESTS = 10;
  private static final double MIN_GC_SECONDS = 0.5;
  private static final long STALL_MILLIS = 5_000;

  /// As the alert `etcdGRPCRequestsSlow`.
  private static final double CALL_P99_SECONDS = 0.15;

  /// Below these rates, even the only client of a member is not the cause of its trouble.
  private static final double MIN_REQUESTS_PER_SECOND = 50;

  private static final double MIN_BYTES_PER_SECOND = 1e6;

  /// Findings that a client's load can cause.
  private static final Set<Check> TROUBLE =
      Set.of(Check.SLOW_DISK, Check.NO_COMMITS, Check.LAGGING);

  private final NextSteps next;

  LoadRules(NextSteps next) {
    this.next = next;
  }

  /// @param others the findings about disks and consensus
  List<Finding> check(List<MemberCheckup> members, List<Finding> others) {
    List<Finding> findings = new ArrayList<>();
    for (MemberCheckup member : members) {
      Optional<Finding> overload = overload(member);
      overload.ifPresent(findings::add);
      garbageCollection(member).ifPresent(findings::add);
      // On a healthy member it is normal that one client, such as an API server, sends the most.
      if (overload.isPresent() || others.stream().anyMatch(other -> troubles(other, member))) {
        dominant(member, Detail.CLIENTS_BY_BYTES, Order.BYTES, Kind.DOMINANT_CLIENT)
            .or(
                () ->
                    dominant(
                        member, Detail.CLIENTS_BY_REQUESTS, Order.REQUESTS, Kind.DOMINANT_CLIENT))
            .ifPresent(findings::add);
        dominant(member, Detail.KEYS_BY_REQUESTS, Order.REQUESTS, Kind.HOT_KEY)
            .ifPresent(findings::add);
      }
      stalledWatchers(member).or(() -> slowWatchers(member)).ifPresent(findings::add);
    }
    return findings;
  }

  private static boolean troubles(Finding finding, MemberCheckup member) {
    return TROUBLE.contains(finding.check())
        && (finding.member().isEmpty() || finding.member().equals(member.name()));
  }

  private Optional<Finding> garbageCollection(MemberCheckup member) {
    double paused = member.increase("jvm_gc_pause_seconds_sum");
    return Finding.ifAny(
        Severity.WARNING,
        Kind.GC_PAUSES,
        member.name(),
        "Garbage collection slows " + member.name() + " down.",
        paused < Math.max(MIN_GC_SECONDS, member.seconds() / 5)
            ? List.of()
            : List.of(member.lately("it paused for " + Units.seconds(paused))),
        next.ranking(
            member,
            "top --by client --sort bytes",
            "throttle the busiest client, or raise --memory-limit"));
  }

  private Optional<Finding> overload(MemberCheckup member) {
    String window = Units.seconds(member.seconds());
    List<String> evidence = new ArrayList<>();
    member
        .increases(REFUSED)
        .forEach(
            (labels, count) ->
                evidence.add(
                    member.lately(
                        "it refused %s requests with the reason %s"
                            .formatted(
                                Units.count(count),
                                SafeText.of(labels.getOrDefault("reason", ""))))));
    boolean refuses = !evidence.isEmpty();
    Buckets requests = member.recorded(REQUESTS);
    double slow = requests.countAbove(SLOW_REQUEST_SECONDS);
    if (slow >= MIN_SLOW_REQUESTS && slow > requests.total() / 2) {
      evidence.add(
          "In the last %s, %s of its %s requests took over half a second."
              .formatted(window, Units.count((long) slow), Units.count((long) requests.total())));
    }
    long logged = Math.round(member.increase("etcdj_server_slow_requests_total"));
    if (member.areMany(logged)) {
      evidence.add(member.lately("its slow log counted " + Units.count(logged) + " requests"));
    }
    evidence.addAll(slowMethods(member));
    if (evidence.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            Severity.criticalIf(refuses),
            refuses ? Kind.REFUSED_REQUESTS : Kind.SLOW_REQUESTS,
            member.name(),
            member.name() + (refuses ? " refuses requests." : " responds slowly."),
            evidence,
            refuses
                ? next.ranking(
                    member,
                    "top --by client --sort bytes",
                    "throttle the busiest client, or raise --memory-limit")
                : next.ranking(member, "slow", "shows where the time goes")));
  }

  /// Only a member with `--metrics=extensive` has this histogram.
  private static List<String> slowMethods(MemberCheckup member) {
    List<String> evidence = new ArrayList<>();
    for (String method : member.last().metrics().sums(CALLS + "_count", "grpc_method").keySet()) {
      Buckets calls = member.recorded(CALLS, Map.of("grpc_method", method, "grpc_type", "unary"));
      if (!method.equals("Defragment")
          && calls.total() >= MIN_SLOW_REQUESTS
          && member.hasSlowTail(calls, CALL_P99_SECONDS)) {
        evidence.add(member.describeTail(calls, "calls of " + SafeText.of(method)));
      }
    }
    return evidence;
  }

  private Optional<Finding> dominant(
      MemberCheckup member, Detail<TopResponse> detail, Order order, Kind kind) {
    TopResponse top = member.get(detail);
    if (top.getEntriesCount() == 0) {
      return Optional.empty();
    }
    TopEntry first = top.getEntries(0);
    double seconds = Math.max(1, top.getWindowMillis() / 1e3);
    double own = RequestRanking.rate(first, top, order);
    double all = RequestRanking.rate(top.getTotal(), top, order);
    boolean bytes = order == Order.BYTES;
    if (own <= all / 2 || own < (bytes ? MIN_BYTES_PER_SECOND : MIN_REQUESTS_PER_SECOND)) {
      return Optional.empty();
    }
    String by = kind == Kind.HOT_KEY ? "key" : "client";
    String unit = bytes ? "bytes" : "requests";
    List<String> evidence = new ArrayList<>();
    evidence.add(
        "In the last %s: %s reads, %s writes, %s in, %s out."
            .formatted(
                Units.seconds(seconds),
                Units.count(first.getReads()),
                Units.count(first.getWrites()),
                ByteSizes.format(first.getRequestBytes()),
                ByteSizes.format(first.getResponseBytes())));
    if (!first.getExample().isEmpty()) {
      evidence.add("A recent request: " + SafeText.of(first.getExample()));
    }
    return Optional.of(
        new Finding(
            Severity.WARNING,
            kind,
            member.name(),
            "The %s %s accounts for %s of the %s on %s."
                .formatted(
                    by, SafeText.of(first.getName()), Units.percent(own, all), unit, member.name()),
            evidence,
            next.read("top --by " + by + " --sort " + unit, "throttle or stop the sender")));
  }

  private Optional<Finding> stalledWatchers(MemberCheckup member) {
    List<WatchStreamInfo> stalled =
        member.get(Detail.WATCHES).getStreamsList().stream()
            .filter(stream -> stream.getStalledMillis() >= STALL_MILLIS)
            .toList();
    if (stalled.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
                Severity.WARNING,
                Kind.STALLED_WATCHER,
                member.name(),
                stalled.size() == 1
                    ? "The client %s does not read its watch events from %s."
                        .formatted(SafeText.of(stalled.getFirst().getAddress()), member.name())
                    : "Several clients do not read their watch events from " + member.name() + ".",
                stalled.stream().map(LoadRules::describe).toList(),
                next.read("top --by watcher", "restart the clients that are stalled"))
            .about(stalled.getFirst().getAddress()));
  }

  private static String describe(WatchStreamInfo stream) {
    return "%s%s has read nothing for %s, and is %s revisions behind on %s"
        .formatted(
            SafeText.of(stream.getAddress()),
            stream.getUser().isEmpty() ? "" : " (user " + SafeText.of(stream.getUser()) + ")",
            Units.seconds(stream.getStalledMillis() / 1e3),
            Units.count(stream.getBacklogRevisions()),
            WatcherRanking.ranges(stream));
  }

  /// For members that do not list their watch streams.
  private Optional<Finding> slowWatchers(MemberCheckup member) {
    long behind =
        (long) Math.min(member.first().metrics().sum(SLOW_WATCHERS), member.metric(SLOW_WATCHERS));
    if (member.has(Detail.WATCHES) || behind == 0) {
      return Optional.empty();
    }
    return Optional.of(
        new Finding(
            Severity.WARNING,
            Kind.SLOW_WATCHERS,
            member.name(),
            "Watchers on " + member.name() + " do not keep up.",
            List.of(
                "%s was at least %d at both ends of the last %s."
                    .formatted(SLOW_WATCHERS, behind, Units.seconds(member.seconds()))),
            next.top("the member does not name them; restart the clients whose events are late")));
  }
}
