package dev.etcdj.server.observability.history;

import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.etcdjpb.BackupResponse;
import dev.etcdj.proto.etcdjpb.HistoryEvent;
import dev.etcdj.proto.etcdjpb.HistoryPeriod;
import dev.etcdj.proto.etcdjpb.HistoryRanking;
import dev.etcdj.proto.etcdjpb.HistorySample;
import dev.etcdj.proto.etcdjpb.TopEntry;
import dev.etcdj.proto.etcdjpb.TopRequest;
import dev.etcdj.proto.etcdjpb.TopRequest.Group;
import dev.etcdj.proto.etcdjpb.TopRequest.Order;
import dev.etcdj.proto.etcdjpb.TopResponse;
import dev.etcdj.proto.etcdjpb.WatchStreamInfo;
import dev.etcdj.proto.etcdjpb.WatchStreamsRequest;
import dev.etcdj.server.admission.quota.PrefixQuotas;
import dev.etcdj.server.api.service.inspect.InspectOperations;
import dev.etcdj.server.observability.metrics.Metrics;
import dev.etcdj.server.observability.metrics.StorageMetrics;
import dev.etcdj.server.observability.requests.RequestText;
import dev.etcdj.server.observability.requests.RequestedRange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Takes the history's samples from the metrics and tables that the member keeps anyway.
@OwnedBy("reports")
public final class MemberSampler implements HistoryRecorder.Source {
  private static final Set<String> SERVICES = Set.of("etcdserverpb.KV", "etcdserverpb.Lease");
  private static final Set<String> NO_ERRORS = Set.of("OK", "Canceled");
  private static final int RANKED = 10;
  private static final int MAX_QUOTAS = 3;
  private static final int MAX_REASON_CHARS = 250;
  private static final int USAGE_SEGMENTS = 2;

  private final Metrics metrics;
  private final InspectOperations inspect;
  private final Supplier<StoreUsage> store;
  private final StateChanges changes;
  private final KeyLosses losses;
  private final MemberReadings readings;
  private final PrefixGrowth growth;
  private final Increases increases = new Increases();
  private Map<String, Long> quotaRefusals = Map.of();

  /// Set by the starting thread; null without a continuous backup.
  private volatile @Nullable Supplier<BackupResponse> backup;

  public MemberSampler(
      Metrics metrics,
      InspectOperations inspect,
      Supplier<StoreUsage> store,
      StateChanges changes,
      KeyLosses losses,
      MemberReadings readings) {
    this.metrics = metrics;
    this.inspect = inspect;
    this.store = store;
    this.changes = changes;
    this.losses = losses;
    this.readings = readings;
    this.growth = new PrefixGrowth(store.get());
  }

  /// Adds the backup's status to each later sample. Any thread.
  public void recordBackup(Supplier<BackupResponse> status) {
    backup = status;
  }

  @Override
  public List<HistoryEvent.Builder> changes(boolean samples) {
    return Stream.concat(changes.poll(samples).stream(), losses.poll(samples).stream()).toList();
  }

  @Override
  public HistorySample.Builder sample(HistoryPeriod.Builder ranked) {
    StorageMetrics storage = metrics.storage();
    HistorySample.Builder sample =
        HistorySample.newBuilder()
            .setReading(readings.take())
            .setSlowRequests(increases.of("slow", metrics.server().slowRequests.value()))
            .setReads(
                increases.of("reads", metrics.server().rangeDuration.with("true").distribution()))
            .setWrites(increases.of("writes", metrics.writeDurations()))
            .setFsyncs(increases.of("fsyncs", storage.diskWalFsyncDuration.distribution()))
            .setCommits(increases.of("commits", storage.diskBackendCommitDuration.distribution()))
            .setRevision((long) storage.mvccCurrentRevision.value())
            .setKeys((long) storage.mvccKeys.value())
            .setDbBytes((long) storage.mvccDbTotalSizeInBytes.value())
            .setDbInUseBytes((long) storage.mvccDbTotalSizeInUseInBytes.value())
            .setHeapBytes(Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory())
            .setResidentBytes(metrics.residentBytes())
            .setGcPauseMillis(increases.of("gc", metrics.gcPauseMillis()));
    addRequests(sample);
    addBackup(sample);
    addQuotaRefusals(sample);
    addSlowestWatch(sample);
    addRankings(sample, ranked);
    return sample;
  }

  private void addBackup(HistorySample.Builder sample) {
    Supplier<BackupResponse> source = backup;
    if (source != null) {
      BackupResponse status = source.get();
      sample.setBackup(
          status.toBuilder()
              .setReason(RequestText.cut(status.getReason(), MAX_REASON_CHARS))
              .clearRemedy());
    }
  }

  private void addRequests(HistorySample.Builder sample) {
    metrics
        .grpc()
        .handledByCode(SERVICES)
        .forEach(
            (code, total) -> {
              long calls = increases.of(code, total);
              sample.setRequests(sample.getRequests() + calls);
              if (calls > 0 && !NO_ERRORS.contains(code)) {
                sample.putErrors(code, calls);
              }
            });
    for (RefusalReason reason : RefusalReason.values()) {
      long refused =
          increases.of(reason, metrics.server().requestsRefused.with(reason.label()).value());
      if (refused > 0) {
        sample.putRefusals(reason.label(), refused);
      }
    }
  }

  private void addQuotaRefusals(HistorySample.Builder sample) {
    Map<String, Long> before = quotaRefusals;
    Map<String, Long> refused = new HashMap<>();
    quotaRefusals = new HashMap<>();
    for (PrefixQuotas.Use use : metrics.quotaUses()) {
      String prefix = RequestedRange.cut(use.limit().prefix()).toStringUtf8();
      String limit = use.limit().resource().label() + use.limit().prefix().toStringUtf8();
      quotaRefusals.put(limit, use.exceededTotal());
      long added = use.exceededTotal() - before.getOrDefault(limit, 0L);
      if (added > 0 && use.limit().enforced()) {
        refused.merge(prefix, added, Math::max);
      }
    }
    refused.entrySet().stream()
        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
        .limit(MAX_QUOTAS)
        .forEach(entry -> sample.putQuotaRefusals(entry.getKey(), entry.getValue()));
  }

  private void addSlowestWatch(HistorySample.Builder sample) {
    WatchStreamsRequest request = WatchStreamsRequest.newBuilder().setLimit(1).build();
    for (WatchStreamInfo stream : inspect.watchStreams.build(request).getStreamsList()) {
      if (stream.getStalledMillis() > 0 || stream.getBacklogRevisions() > 0) {
        sample.setSlowestWatch(
            stream.toBuilder()
                .clearRanges()
                .addAllRanges(stream.getRangesList().stream().limit(1).toList()));
      }
    }
  }

  private void addRankings(HistorySample.Builder sample, HistoryPeriod.Builder ranked) {
    for (Group group : List.of(Group.CLIENT, Group.USER, Group.PREFIX, Group.KEY)) {
      for (Order order : List.of(Order.REQUESTS, Order.BYTES)) {
        TopResponse top =
            inspect.top.build(
                TopRequest.newBuilder().setGroup(group).setOrder(order).setLimit(RANKED).build());
        ranked.addRankings(HistoryRanking.newBuilder().setGroup(group).setOrder(order).setTop(top));
        if (group == Group.PREFIX && order == Order.BYTES) {
          addUsage(top.getEntriesList(), sample, ranked);
        }
      }
    }
  }

  private void addUsage(
      List<TopEntry> busy, HistorySample.Builder sample, HistoryPeriod.Builder ranked) {
    StoreUsage usage = store.get();
    growth.measure(usage, busy, sample);
    busy.stream()
        .map(entry -> PrefixGrowth.cut(entry.getName(), USAGE_SEGMENTS))
        .distinct()
        .forEach(prefix -> ranked.addUsage(usage.of(prefix).message()));
  }
}
