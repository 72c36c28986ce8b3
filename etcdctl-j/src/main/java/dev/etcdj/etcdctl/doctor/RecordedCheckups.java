package dev.etcdj.etcdctl.doctor;

import com.google.protobuf.Message;
import dev.etcdj.client.cluster.ClusterMember;
import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Detail;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Probes;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Sample;
import dev.etcdj.etcdctl.history.MemberHistory;
import dev.etcdj.etcdctl.inspect.MetricsPage;
import dev.etcdj.proto.etcdjpb.HistoryEvent;
import dev.etcdj.proto.etcdjpb.HistoryPeriod;
import dev.etcdj.proto.etcdjpb.HistoryReading;
import dev.etcdj.proto.etcdjpb.HistorySample;
import dev.etcdj.proto.etcdjpb.TopRequest.Group;
import dev.etcdj.proto.etcdjpb.TopRequest.Order;
import dev.etcdj.proto.etcdjpb.WatchStreamsResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Turns each sample of a member's history into the checkup that `doctor` would have taken then.
/// Not thread-safe.
final class RecordedCheckups {
  private static final Set<String> WRITES =
      Set.of("Put", "DeleteRange", "Txn", "LeaseGrant", "LeaseRevoke", "Alarm");
  private static final String PENDING = "etcd_server_proposals_pending";

  private final MemberHistory member;

  /// An hour repeats each series hundreds of times, so its labels are parsed once.
  private final Map<String, MetricsPage> parsed = new HashMap<>();

  /// The samples before the current one, and that one.
  private final List<HistorySample> samples = new ArrayList<>();

  /// Null unless the previous sample has a reading.
  private @Nullable Sample previous;

  private RecordedCheckups(MemberHistory member) {
    this.member = member;
  }

  /// Returns the checkups by the time of their end.
  static NavigableMap<Long, MemberCheckup> of(MemberHistory member) {
    RecordedCheckups recorded = new RecordedCheckups(member);
    Set<Long> starts =
        member.events().stream()
            .filter(event -> event.getKind() == HistoryEvent.Kind.STARTED)
            .map(HistoryEvent::getTimeMillis)
            .collect(Collectors.toSet());
    int count = member.periods().stream().mapToInt(HistoryPeriod::getSamplesCount).sum();
    NavigableMap<Long, MemberCheckup> checkups = new TreeMap<>();
    for (HistoryPeriod period : member.periods()) {
      for (HistorySample sample : period.getSamplesList()) {
        recorded.samples.add(sample);
        HistoryPeriod traffic =
            recorded.samples.size() == count
                ? MemberHistory.currentTraffic(member.periods())
                : period.toBuilder().clearSamples().addAllSamples(recorded.samples).build();
        boolean isFirst = starts.contains(sample.getTimeMillis() - sample.getDurationMillis());
        checkups.put(
            sample.getTimeMillis(),
            recorded.checkup(sample, isFirst, details(sample, period, traffic)));
      }
    }
    return checkups;
  }

  /// @param isFirst whether the member started at the beginning of the sample
  private MemberCheckup checkup(
      HistorySample sample, boolean isFirst, Map<Detail<?>, Message> details) {
    long end = sample.getTimeMillis();
    long start = end - sample.getDurationMillis();
    HistoryReading reading = sample.getReading();
    Sample first =
        isFirst
            ? sample(
                start,
                null,
                Map.of(
                    MemberCheckup.START_TIME,
                    reading.getMetricsOrDefault(MemberCheckup.START_TIME, 0)))
            : previous;
    Sample last =
        sample.hasReading()
            ? sample(end, StatusResponse.of(reading.getStatus()), reading.getMetricsMap())
            : null;
    previous = last;
    // Without both readings its connections are not known. Without an ID, no rule judges them.
    if (first == null || last == null || first.endMillis() != start) {
      return checkup(
          0,
          sample(start, null, SampleMetrics.BEFORE),
          sample(end, null, SampleMetrics.of(sample)),
          details);
    }
    details.put(Detail.MEMBERS, reading.getMembers());
    details.put(Detail.DESCRIPTION, reading.getDescription());
    details.put(Detail.QUOTAS, reading.getQuotas());
    return checkup(member.id(), first, last, details);
  }

  private MemberCheckup checkup(
      long id, Sample first, Sample last, Map<Detail<?>, Message> details) {
    ClusterMember self = new ClusterMember(id, member.name(), List.of(), List.of(), false);
    return new MemberCheckup(self, member.name(), "", first, last, probes(first, last), details);
  }

  /// The clients' writes stand in for the probes. One that its client gave up proves nothing unless
  /// writes were waiting at both ends.
  private static Probes probes(Sample first, Sample last) {
    Predicate<String> answered =
        code -> !MemberCheckup.UNANSWERED.contains(code) && !code.equals("Unavailable");
    boolean waits = first.metrics().sum(PENDING) > 0 && last.metrics().sum(PENDING) > 0;
    return new Probes(
        (int) (last.calls(WRITES, answered) - first.calls(WRITES, answered)), waits ? 1 : 0, true);
  }

  private static Map<Detail<?>, Message> details(
      HistorySample sample, HistoryPeriod period, HistoryPeriod traffic) {
    Map<Detail<?>, Message> details = new HashMap<>();
    details.put(Detail.TRAFFIC, traffic);
    details.put(
        Detail.WATCHES,
        WatchStreamsResponse.newBuilder().addStreams(sample.getSlowestWatch()).build());
    details.put(
        Detail.CLIENTS_BY_REQUESTS, MemberHistory.top(period, Group.CLIENT, Order.REQUESTS));
    details.put(Detail.CLIENTS_BY_BYTES, MemberHistory.top(period, Group.CLIENT, Order.BYTES));
    details.put(Detail.KEYS_BY_REQUESTS, MemberHistory.top(period, Group.KEY, Order.REQUESTS));
    details.put(Detail.PREFIXES_BY_BYTES, MemberHistory.top(period, Group.PREFIX, Order.BYTES));
    if (sample.hasBackup()) {
      details.put(Detail.BACKUP, sample.getBackup());
    }
    return details;
  }

  /// A missing status counts as denied, because the member did run.
  private Sample sample(long millis, @Nullable StatusResponse status, Map<String, Double> values) {
    Map<String, List<MetricsPage.Series>> page = new HashMap<>();
    for (Map.Entry<String, Double> value : values.entrySet()) {
      MetricsPage line =
          parsed.computeIfAbsent(value.getKey(), name -> MetricsPage.parse(name + " 0"));
      line.series()
          .forEach(
              (name, series) ->
                  page.computeIfAbsent(name, _ -> new ArrayList<>())
                      .add(new MetricsPage.Series(series.getFirst().labels(), value.getValue())));
    }
    return new Sample(millis, millis, status, new MetricsPage(page), "", status == null);
  }
}
