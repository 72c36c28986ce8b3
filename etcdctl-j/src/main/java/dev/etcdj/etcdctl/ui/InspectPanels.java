package dev.etcdj.etcdctl.ui;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.doctor.CommandLines;
import dev.etcdj.etcdctl.doctor.Doctor;
import dev.etcdj.etcdctl.du.UsageReport;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.etcdctl.inspect.Reply;
import dev.etcdj.etcdctl.slow.SlowReport;
import dev.etcdj.etcdctl.top.LeaseRanking;
import dev.etcdj.etcdctl.top.Rankings;
import dev.etcdj.proto.etcdjpb.LeaseHoldersResponse;
import dev.etcdj.proto.etcdjpb.QuotaUsage;
import dev.etcdj.proto.etcdjpb.TopRequest;
import dev.etcdj.proto.etcdjpb.UsageRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.text.KeySeparators;
import dev.etcdj.proto.text.SafeText;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Reads the reports of `du`, `top`, `slow` and `doctor` in the form of `-w json`.
///
/// The commands replace a missing report by scanning or watching all keys. The page repeats its
/// reads, so it uses none of those fallbacks, except for [#scan] on the user's request.
/// Thread: safe.
final class InspectPanels {
  private static final int TOP_ENTRIES = 10;
  private static final int SLOW_REQUESTS = 50;
  private static final int QUOTAS = 50;
  private static final int PREFIXES = 300;

  /// The treemap shows two levels, and skips a first level that has only one prefix.
  private static final int PREFIX_DEPTH = 3;

  private static final long SCAN_BYTES = 32_000_000;

  record QuotaRow(String prefix, String resource, long limit, long used, boolean enforced) {}

  private final ClusterInspector cluster;
  private final CommandLines commands;

  InspectPanels(ClusterInspector cluster, CommandLines commands) {
    this.cluster = cluster;
    this.commands = commands;
  }

  /// Returns the sizes under `prefix`, or the size of a scan if no member reports them.
  Object usage(ByteString prefix, KeySeparators separators) {
    Reply<?> reporter = reporter();
    if (reporter.isUnsupported() || reporter.isDenied()) {
      return Map.of("scan_bytes", SCAN_BYTES, "denied", reporter.isDenied());
    }
    UsageRequest request = UsageReport.request(prefix, separators, PREFIX_DEPTH, PREFIXES);
    return UsageReport.read(reporter.member(), request, 0).json();
  }

  /// Returns the sizes under `prefix` by reading its keys from `member`.
  JsonObject scan(MemberInspector member, ByteString prefix, KeySeparators separators) {
    UsageRequest request = UsageReport.request(prefix, separators, PREFIX_DEPTH, PREFIXES);
    return UsageReport.read(member, request, SCAN_BYTES).json();
  }

  JsonObject top(Rankings.By by, TopRequest.Order order) {
    MemberInspector reporter = requireReporter();
    if (by == Rankings.By.LEASE) {
      LeaseHoldersResponse leases = reporter.leaseHolders(TOP_ENTRIES);
      return new LeaseRanking(leases.getLeasesList(), leases.getTotalLeases(), List.of()).json();
    }
    return new Rankings(cluster).read(by, order, TOP_ENTRIES).json();
  }

  JsonObject slowRequests() {
    requireReporter();
    return SlowReport.read(cluster, SLOW_REQUESTS, Duration.ZERO).json();
  }

  /// Returns the fullest quotas first. Each member limits its own write rate, so each limit is
  /// shown with its highest use.
  List<QuotaRow> quotas() {
    requireReporter();
    Map<QuotaUsage, QuotaUsage> highest = new LinkedHashMap<>();
    for (var reply : cluster.askAll(MemberInspector::quotas)) {
      for (QuotaUsage quota : reply.isOk() ? reply.get().getQuotasList() : List.<QuotaUsage>of()) {
        highest.merge(
            quota.toBuilder().clearUsed().build(),
            quota,
            (one, other) -> one.getUsed() >= other.getUsed() ? one : other);
      }
    }
    return highest.values().stream()
        .sorted(
            Comparator.comparingDouble(
                quota -> -(double) quota.getUsed() / Math.max(1, quota.getLimit())))
        .limit(QUOTAS)
        .map(
            quota ->
                new QuotaRow(
                    SafeText.of(quota.getPrefix()),
                    quota.getResource(),
                    quota.getLimit(),
                    quota.getUsed(),
                    quota.getEnforced()))
        .toList();
  }

  JsonObject findings() {
    return Doctor.examine(cluster, Doctor.WINDOW, commands).json();
  }

  /// @throws EtcdException if no member serves `Inspect` to this user
  private MemberInspector requireReporter() {
    Reply<?> reporter = reporter();
    var _ = reporter.get();
    return reporter.member();
  }

  /// Makes the cheapest call of `Inspect`.
  private Reply<?> reporter() {
    return best(cluster.askAll(member -> member.slowRequests(1)));
  }

  /// Returns a member's success, or else the error that says most about the cluster.
  static <T> Reply<T> best(List<Reply<T>> replies) {
    return replies.stream()
        .min(
            Comparator.comparingInt(
                reply -> reply.isOk() ? 0 : reply.isDenied() ? 1 : reply.isUnsupported() ? 2 : 3))
        .orElseThrow();
  }
}
