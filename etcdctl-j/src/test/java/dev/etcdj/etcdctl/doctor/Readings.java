package dev.etcdj.etcdctl.doctor;

import com.google.protobuf.Message;
import dev.etcdj.client.cluster.ClusterMember;
import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Detail;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Probes;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Sample;
import dev.etcdj.etcdctl.inspect.MetricsPage;
import dev.etcdj.proto.etcdjpb.DescribeResponse;
import dev.etcdj.proto.etcdjpb.QuotasResponse;
import dev.etcdj.proto.etcdjpb.WatchStreamsResponse;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// The readings of a healthy member, three seconds apart, for a test to change. Member 1 leads.
final class Readings {
  static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");
  static final String FSYNCS = "etcd_disk_wal_fsync_duration_seconds";
  static final long QUOTA = 2_000_000_000L;

  private static final long CALL_MILLIS = 10;

  final State first = new State(1_000);
  final State last = new State(1_030);
  final Map<Detail<?>, Message> details = new HashMap<>();
  Probes probes = new Probes(12, 0);
  long windowMillis = 3_000;
  boolean started = true;
  private final long id;

  /// The content of one sample.
  static final class State {
    final Map<String, Double> metrics = new HashMap<>();
    final List<String> errors = new ArrayList<>();
    boolean responds = true;
    long cluster = 7;
    long leader = 1;
    long term = 2;
    long applied;
    long revision = 900;
    long file = 1_000_000;
    long inUse = 900_000;

    State(long applied) {
      this.applied = applied;
    }

    void observe(String histogram, int count, double seconds) {
      observe(histogram, "", count, seconds);
    }

    /// @param labels each followed by a comma
    void observe(String histogram, String labels, int count, double seconds) {
      for (int bucket = 0; bucket < 14; bucket++) {
        double bound = (1 << bucket) / 1e3;
        add(
            histogram + "_bucket{" + labels + "le=\"" + bound + "\"}",
            seconds <= bound ? count : 0);
      }
      add(histogram + "_bucket{" + labels + "le=\"+Inf\"}", count);
      add(histogram + "_count" + (labels.isEmpty() ? "" : "{" + labels + "}"), count);
      add(histogram + "_sum", count * seconds);
    }

    void add(String series, double amount) {
      metrics.merge(series, amount, Double::sum);
    }
  }

  Readings(long id) {
    this.id = id;
    metric("etcdj_version{version=\"0.2.0\"}", 1);
    metric("etcd_debugging_mvcc_compact_revision", 0);
    metric("etcd_debugging_mvcc_keys_total", 500);
    for (int peer = 1; peer <= 3; peer++) {
      metric("etcd_network_known_peers{Remote=\"" + peer + "\"}", 1);
      metric("etcd_network_active_peers{Remote=\"" + peer + "\"}", peer == id ? 0 : 1);
    }
    uptime(60);
    earlierFsyncs(100_000, 0.001);
    last.observe(FSYNCS, 30, 0.001);
    details.put(
        Detail.DESCRIPTION,
        DescribeResponse.newBuilder()
            .setTimeMillis(NOW.toEpochMilli())
            .putSettings("election-timeout", "1000")
            .putSettings("auto-compaction-retention", "0")
            .build());
    details.put(Detail.WATCHES, WatchStreamsResponse.getDefaultInstance());
    details.put(Detail.QUOTAS, QuotasResponse.getDefaultInstance());
  }

  static Diagnosis diagnose(List<Readings> members) {
    List<MemberCheckup> checkups = members.stream().map(Readings::checkup).toList();
    NextSteps next = new NextSteps(CommandLines.of(Map.of(), Map.of()), checkups, false);
    return new Diagnosis(
        List.of("m1"), Doctor.findings(checkups, NOW, next), Notes.of(checkups, NOW));
  }

  /// Sets a series in both samples.
  void metric(String series, double value) {
    first.metrics.put(series, value);
    last.metrics.put(series, value);
  }

  void uptime(long seconds) {
    metric("process_start_time_seconds", (double) (NOW.getEpochSecond() - seconds));
  }

  void earlierFsyncs(int count, double seconds) {
    first.observe(FSYNCS, count, seconds);
    last.observe(FSYNCS, count, seconds);
  }

  /// Replaces the fsyncs between the samples.
  void fsyncs(int count, double seconds) {
    first.metrics.forEach(
        (series, value) -> {
          if (series.startsWith(FSYNCS)) {
            last.metrics.put(series, value);
          }
        });
    last.observe(FSYNCS, count, seconds);
  }

  void size(long file, long inUse) {
    for (State state : List.of(first, last)) {
      state.file = file;
      state.inUse = inUse;
    }
  }

  void down() {
    first.responds = false;
    last.responds = false;
    probes = Probes.NONE;
    details.clear();
  }

  void runsEtcd() {
    first.metrics.keySet().removeIf(series -> series.startsWith("etcdj_"));
    last.metrics.keySet().removeIf(series -> series.startsWith("etcdj_"));
    details.clear();
  }

  DescribeResponse.Builder description() {
    return checkup().get(Detail.DESCRIPTION).toBuilder();
  }

  void describe(DescribeResponse.Builder description) {
    details.put(Detail.DESCRIPTION, description.build());
  }

  MemberCheckup checkup() {
    String name = "m" + id;
    String url = "http://" + name + ":2379";
    return new MemberCheckup(
        new ClusterMember(id, started ? name : "", List.of("http://peer"), List.of(url), false),
        name,
        url,
        sample(first, NOW.toEpochMilli() - windowMillis),
        sample(last, NOW.toEpochMilli()),
        probes,
        Map.copyOf(details));
  }

  private Sample sample(State state, long millis) {
    if (!state.responds) {
      return new Sample(millis, millis, null, MetricsPage.EMPTY, "connection refused", false);
    }
    StatusResponse status =
        new StatusResponse(
            new ResponseHeader(state.cluster, id, state.revision, state.term),
            "3.7.5",
            "3.7.0",
            new StatusResponse.Size(state.file, state.inUse, QUOTA),
            state.leader,
            new StatusResponse.Position(state.term, state.applied, state.applied),
            false,
            state.errors,
            new StatusResponse.Downgrade(false, false, ""));
    String page =
        state.metrics.entrySet().stream()
            .map(series -> series.getKey() + " " + series.getValue())
            .collect(Collectors.joining("\n"));
    return new Sample(millis - CALL_MILLIS, millis, status, MetricsPage.parse(page), "", false);
  }
}
