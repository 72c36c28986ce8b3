package dev.etcdj.etcdctl.doctor;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.etcdj.etcdctl.doctor.Readings.FSYNCS;
import static dev.etcdj.etcdctl.doctor.Readings.NOW;
import static dev.etcdj.etcdctl.doctor.Readings.QUOTA;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.etcdctl.doctor.MemberCheckup.Detail;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Probes;
import dev.etcdj.proto.etcdjpb.BackupResponse;
import dev.etcdj.proto.etcdjpb.CertificateInfo;
import dev.etcdj.proto.etcdjpb.PrefixUsage;
import dev.etcdj.proto.etcdjpb.QuotaUsage;
import dev.etcdj.proto.etcdjpb.QuotasResponse;
import dev.etcdj.proto.etcdjpb.TopEntry;
import dev.etcdj.proto.etcdjpb.TopResponse;
import dev.etcdj.proto.etcdjpb.UsageResponse;
import dev.etcdj.proto.etcdjpb.WatchStreamInfo;
import dev.etcdj.proto.etcdjpb.WatchStreamsResponse;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/// Guarantee: each problem gives its finding and no other, the worst comes first, and what only
/// looks like a problem gives none. Method: the rules on made-up readings of three members.
class DoctorTest {
  private static final String COMMITS = "etcd_disk_backend_commit_duration_seconds";
  private static final String REQUESTS = "etcd_server_request_duration_seconds";
  private static final String REFUSED = "etcdj_server_requests_refused_total{reason=\"memory\"}";

  private record Members(Readings m1, Readings m2, Readings m3) {
    void each(Consumer<Readings> change) {
      List.of(m1, m2, m3).forEach(change);
    }
  }

  private static Diagnosis diagnose(Consumer<Members> change) {
    Members members = new Members(new Readings(1), new Readings(2), new Readings(3));
    change.accept(members);
    return Readings.diagnose(List.of(members.m1, members.m2, members.m3));
  }

  /// @param expected severity, check and member of each finding
  /// @param text a part of what is printed
  private static DynamicTest finds(String expected, String text, Consumer<Members> change) {
    return DynamicTest.dynamicTest(
        expected.isEmpty() ? text : expected + ": " + text,
        () -> {
          Diagnosis diagnosis = diagnose(change);
          String printed = String.join("\n", diagnosis.lines());
          assertEquals(
              expected,
              diagnosis.findings().stream()
                  .map(one -> one.severity().word() + " " + one.check().word() + " " + one.member())
                  .map(String::strip)
                  .collect(Collectors.joining(", ")),
              printed);
          assertTrue(expected.isEmpty() || printed.contains(text), printed);
          assertEquals(
              expected.isEmpty() ? 0 : expected.startsWith("warning") ? 1 : 2,
              diagnosis.exitStatus());
        });
  }

  private static DynamicTest nothing(String situation, Consumer<Members> change) {
    return finds("", situation, change);
  }

  @TestFactory
  Stream<DynamicTest> disks() {
    return Stream.of(
        nothing("healthy", _ -> {}),
        nothing("slow earlier", c -> c.m2.earlierFsyncs(1_000_000, 0.9)),
        nothing("a busy CPU delays some fsyncs", c -> c.m1.last.observe(FSYNCS, 4, 0.3)),
        nothing(
            "restarted between the samples",
            c -> {
              c.m2.first.add("process_start_time_seconds", -500);
              c.m2.fsyncs(0, 0);
            }),
        nothing("no fsyncs by choice", c -> c.each(m -> m.metric(FSYNCS + "_count", 0))),
        finds(
            "warning slow-disk m2",
            "the mean was 50ms.\n  From its start until then, the mean was 1ms.",
            c -> c.m2.fsyncs(20, 0.05)),
        finds("critical slow-disk m2", "1 of its 1 WAL fsyncs", c -> c.m2.fsyncs(1, 2.5)),
        finds(
            "critical slow-disk m2",
            "3 of its 33 WAL fsyncs",
            c -> c.m2.last.observe(FSYNCS, 3, 0.7)),
        finds(
            "critical slow-disk m3",
            "is stalled",
            c -> {
              c.m3.fsyncs(0, 0);
              c.m1.last.add("etcd_network_peer_received_bytes_total{From=\"3\"}", 99);
            }),
        nothing(
            "etcd without fsync",
            c ->
                c.each(
                    m -> {
                      m.runsEtcd();
                      m.fsyncs(0, 0);
                    })),
        finds("warning slow-disk m3", "2 commits", c -> c.m3.last.observe(COMMITS, 2, 1.4)),
        finds(
            "warning slow-disk m1, warning slow-disk m2",
            "--endpoints=http://m1:2379 move-leader 3",
            c -> {
              c.m1.fsyncs(20, 0.1);
              c.m2.fsyncs(20, 0.1);
            }),
        finds(
            "critical slow-disk m1",
            "the leader, is stalled",
            c ->
                c.each(
                    m -> {
                      m.fsyncs(0, 0);
                      m.probes = new Probes(0, 1);
                    })));
  }

  @TestFactory
  Stream<DynamicTest> consensus() {
    return Stream.of(
        nothing("the first election", c -> c.each(m -> m.first.leader = 0)),
        nothing("one change of the leader", c -> c.each(m -> m.last.term = 3)),
        nothing(
            "far behind, but only by what the leader applied since the first sample",
            c -> c.m1.last.applied = 90_000),
        finds("warning lagging m3", "40 entries fewer", c -> c.m3.last.applied = 990),
        finds("warning elections", "from 2 to 5", c -> c.each(m -> m.last.term = 5)),
        finds("critical no-leader m2", "m2 has no leader", c -> c.m2.last.leader = 0),
        finds("critical unreachable m3", "m3:2379: connection refused", c -> c.m3.down()),
        finds("critical no-commits m2", "no response", c -> c.m2.probes = new Probes(0, 1)),
        finds("critical different-clusters", "cluster ID 8", c -> c.m2.last.cluster = 8),
        finds(
            "warning unreachable m3",
            "--cluster=false",
            c -> {
              c.m3.down();
              c.m1.last.add("etcd_network_peer_received_bytes_total{From=\"3\"}", 99);
            }),
        finds(
            "critical unreachable m3",
            "m3 does not respond",
            c -> {
              c.m3.last.responds = false;
              c.m1.last.add("etcd_network_peer_received_bytes_total{From=\"3\"}", 99);
            }),
        finds(
            "warning unreachable 3",
            "member remove 3",
            c -> {
              c.m3.down();
              c.m3.started = false;
            }),
        finds(
            "critical no-leader, critical unreachable m2, critical unreachable m3",
            "after you have started m2, m3",
            c -> {
              c.m1.last.leader = 0;
              c.m2.down();
              c.m3.down();
            }));
  }

  @TestFactory
  Stream<DynamicTest> space() {
    return Stream.of(
        finds("warning fragmentation", "m3:2379 defrag", c -> c.each(m -> m.size(QUOTA, 900_000))),
        nothing("a nearly empty store is being loaded", c -> c.m1.last.inUse = 150_000_000),
        finds(
            "warning quota m2",
            "/registry/events/ holds 80% of the data",
            c -> {
              c.m2.size(QUOTA, QUOTA * 85 / 100);
              c.m1.details.put(Detail.USAGE, usage(0));
            }),
        finds(
            "warning quota m2",
            "compaction --physical 900",
            c -> {
              c.m2.size(QUOTA, QUOTA * 85 / 100);
              c.m1.details.put(Detail.USAGE, usage(2));
            }),
        finds(
            "critical quota m1",
            "at this rate it is full in 1m20s",
            c -> {
              c.m1.first.inUse = 340_000_000;
              c.m1.last.inUse = 400_000_000;
            }),
        finds(
            "critical quota m1",
            "m1:2379 defrag",
            c -> {
              c.each(Readings::runsEtcd);
              c.m1.size(QUOTA, 900_000);
            }),
        finds(
            "warning quota m3",
            "key index of m3 is at 90%",
            c -> {
              c.m3.metric("etcdj_server_memory_share_bytes{share=\"index\"}", 100);
              c.m3.metric("etcdj_mvcc_index_bytes", 90);
            }),
        finds(
            "critical alarm",
            "raised for m2.\n  There is space on m1, m2, m3",
            c -> c.each(m -> m.last.errors.add("memberID:2  alarm:NOSPACE"))),
        finds("critical alarm", "hashkv", c -> c.m1.last.errors.add("alarm:CORRUPT")),
        finds(
            "critical alarm m2",
            "the disk of /data is full",
            c -> c.m2.describe(c.m2.description().setShortage("the disk of /data is full"))),
        finds(
            "critical alarm, critical quota m1",
            "compaction --physical 900 && ",
            c -> {
              c.each(Readings::runsEtcd);
              c.m1.size(QUOTA, QUOTA);
              c.m1.last.errors.add("alarm:NOSPACE");
            }),
        finds(
            "critical audit m2",
            "dropped 3 lines",
            c -> c.m2.last.add("etcdj_audit_dropped_lines_total", 3)),
        nothing("a prefix below its quota", c -> c.each(m -> quota(m, 89, true))),
        finds("warning prefix-quota", "only observed", c -> c.each(m -> quota(m, 150, false))),
        finds(
            "critical prefix-quota",
            "du '/a b'\"$(printf '\\33')\"'/'",
            c -> c.each(m -> quota(m, 100, true))),
        finds(
            "warning prefix-quota m1",
            "--prefix-quota-file",
            c -> c.m1.metric("etcdj_quota_file_valid", 0)));
  }

  @TestFactory
  Stream<DynamicTest> compaction() {
    Consumer<Members> oldHistory =
        c ->
            c.each(
                m -> {
                  m.last.revision = 400_000;
                  m.metric("etcd_debugging_mvcc_keys_total", 20_000);
                  m.size(300_000_000, 300_000_000);
                  m.uptime(86_400);
                });
    String last = "etcd_debugging_mvcc_db_compaction_last";
    return Stream.of(
        finds("warning no-compaction", "never been compacted", oldHistory),
        nothing(
            "Kubernetes before its first compaction",
            oldHistory.andThen(c -> c.each(m -> m.uptime(500)))),
        nothing(
            "a client compacts",
            oldHistory.andThen(
                c -> c.each(m -> m.metric(last, (double) (NOW.getEpochSecond() - 280))))),
        nothing(
            "a long retention",
            oldHistory.andThen(
                c ->
                    c.each(
                        m ->
                            m.describe(
                                m.description()
                                    .putSettings("auto-compaction-retention", "72h0m0s"))))),
        nothing("an old cluster with few writes", c -> c.each(m -> m.uptime(86_400))),
        finds(
            "warning no-compaction",
            "60,000 revisions for 500 keys",
            c ->
                c.each(
                    m -> {
                      m.last.revision = 60_000;
                      m.size(100_000_000, 100_000_000);
                    })));
  }

  @TestFactory
  Stream<DynamicTest> load() {
    return Stream.of(
        nothing("one client of a healthy member", c -> top(c.m1, Detail.CLIENTS_BY_BYTES, 90)),
        nothing("refusals that are over", c -> c.m1.metric(REFUSED, 500)),
        nothing(
            "some slow requests",
            c -> {
              c.m1.last.observe(REQUESTS, 3_000, 0.01);
              c.m1.last.observe(REQUESTS, 100, 2);
            }),
        finds("warning overload m1", "50 of its 50", c -> c.m1.last.observe(REQUESTS, 50, 2)),
        finds(
            "critical overload m1",
            "7 requests with the reason memory",
            c -> {
              c.m1.last.add(REFUSED, 7);
              top(c.m1, Detail.CLIENTS_BY_BYTES, 30);
            }),
        finds(
            "critical overload m1, warning dominant-client m1",
            "culprit\\x1b accounts for 90% of the bytes",
            c -> {
              c.m1.last.add(REFUSED, 7);
              top(c.m1, Detail.CLIENTS_BY_BYTES, 90);
            }),
        finds(
            "warning hot-key m3, warning lagging m3",
            "top --by key",
            c -> {
              c.m3.last.applied = 990;
              top(c.m3, Detail.KEYS_BY_REQUESTS, 90);
            }),
        nothing("a watcher pauses", c -> watcher(c.m2, 2_000)),
        finds("warning stalled-watcher m2", "10.0.0.9:4711", c -> watcher(c.m2, 6_000)),
        finds(
            "warning stalled-watcher m2",
            "at least 4",
            c -> {
              c.each(Readings::runsEtcd);
              c.m2.metric("etcd_debugging_mvcc_slow_watcher_total", 4);
            }));
  }

  @TestFactory
  Stream<DynamicTest> setup() {
    return Stream.of(
        nothing("a month is left", c -> certificate(c.m1, Duration.ofDays(29))),
        finds("warning certificate m1", "in 5 days", c -> certificate(c.m1, Duration.ofDays(5))),
        finds("critical certificate m1", "expired", c -> certificate(c.m1, Duration.ofDays(-1))),
        finds(
            "warning certificate m1",
            "in 3 days",
            c -> c.m1.metric("etcdj_tls_certificate_expiry_days{endpoint=\"peer\"}", 3.5)),
        nothing("a new backup", c -> c.each(m -> backup(m, "waiting", 0, 4))),
        nothing(
            "one member has not heard of the backup",
            c -> {
              backup(c.m1, "healthy", 900, 1);
              backup(c.m2, "behind", 800, 500);
            }),
        finds("warning backup", "last 20s", c -> backup(c.m1, "failing", 800, 20)),
        finds("critical backup", "last 5m0s", c -> backup(c.m1, "behind", 800, 300)),
        finds("critical backup", "no state", c -> backup(c.m1, "refused", 0, 4)),
        finds(
            "warning settings",
            "--election-timeout: 1000 on m1, m3; 5000 on m2",
            c -> c.m2.describe(c.m2.description().putSettings("election-timeout", "5000"))),
        finds("warning settings", "etcd-j 0.2.0 on m1, m2; etcd 3.7.5", c -> c.m3.runsEtcd()),
        finds("warning settings", "prefix quotas: not set on m1, m3", c -> quota(c.m2, 1, true)),
        nothing("a revision of 16 digits", c -> c.each(m -> recovered(m, 1_800_000_000_000_000L))),
        nothing("only this machine's clock is wrong", c -> c.each(m -> clock(m, 90_000))),
        finds("warning clocks", "m3 is 4s ahead of that of m1", c -> clock(c.m3, 4_000)));
  }

  @Test
  void aPeerThatWasNotAskedIsJudgedByItsConnection() {
    Readings member = new Readings(1);
    assertEquals(
        List.of("These members were not asked: 2, 3."), Readings.diagnose(List.of(member)).notes());
    member.metric("etcd_network_active_peers{Remote=\"3\"}", 0);
    assertEquals(
        List.of("3 is down, or cut off from m1."),
        Readings.diagnose(List.of(member)).findings().stream().map(Finding::summary).toList());
  }

  @Test
  void withoutALeaderNoCommandNeedsOne() {
    Diagnosis diagnosis =
        diagnose(
            c -> {
              c.each(m -> m.last.leader = 0);
              c.m1.last.errors.add("alarm:NOSPACE");
              c.m1.size(QUOTA, QUOTA);
              c.m3.down();
              c.m3.started = false;
            });
    assertEquals(4, diagnosis.findings().size());
    diagnosis
        .findings()
        .forEach(one -> assertTrue(one.next().startsWith("etcdctl-j doctor  # after"), one::next));
  }

  @Test
  void whatIsUnknownOrOverIsANote() {
    Diagnosis diagnosis =
        diagnose(
            c -> {
              c.m1.first.add("process_start_time_seconds", -500);
              c.m2.probes = Probes.NONE;
              c.m3.metric("etcdj_audit_dropped_lines_total", 7);
            });
    assertEquals(List.of("No problems found on m1, but see the notes."), diagnosis.lines());
    assertEquals(
        List.of(
            "Rates and latencies are not known for m1, which restarted or sent its metrics only once.",
            "It is not known whether m2 commits: it refused to list the alarms.",
            "Since m3 started, the number of audit lines that it dropped is 7."),
        diagnosis.notes());
  }

  @Test
  void theBundleHasNoCredentialsOfUrls() {
    assertEquals("s3://REDACTED@bucket/a@b", Bundle.redacted("s3://id:p@ss@bucket/a@b"));
  }

  private static UsageResponse usage(int historyPerLiveByte) {
    UsageResponse.Builder usage = UsageResponse.newBuilder();
    usage.getTotalBuilder().setLiveBytes(100).setHistoryBytes(100L * historyPerLiveByte);
    List<String> prefixes =
        List.of("/registry/", "/registry/events/", "/registry/events/a/", "/registry/pods/");
    List<Long> sizes = List.of(100L, 80L, 3L, 20L);
    for (int i = 0; i < sizes.size(); i++) {
      usage.addPrefixes(
          PrefixUsage.newBuilder()
              .setPrefix(copyFromUtf8(prefixes.get(i)))
              .setLiveBytes(sizes.get(i))
              .setHistoryBytes(sizes.get(i) * historyPerLiveByte));
    }
    return usage.build();
  }

  static void quota(Readings member, long used, boolean enforced) {
    QuotaUsage.Builder quota =
        QuotaUsage.newBuilder()
            .setPrefix(copyFromUtf8("/a b\033/"))
            .setResource("keys")
            .setLimit(100)
            .setUsed(used)
            .setEnforced(enforced);
    member.details.put(Detail.QUOTAS, QuotasResponse.newBuilder().addQuotas(quota).build());
  }

  private static void top(Readings member, Detail<TopResponse> detail, long percent) {
    TopEntry.Builder entry = TopEntry.newBuilder().setName(copyFromUtf8("culprit\033"));
    member.details.put(
        detail,
        TopResponse.newBuilder()
            .setWindowMillis(60_000)
            .setTotal(entry.setReads(100_000).setResponseBytes(1_000_000_000))
            .addEntries(entry.setReads(1_000 * percent).setResponseBytes(10_000_000 * percent))
            .build());
  }

  private static void watcher(Readings member, long stalledMillis) {
    WatchStreamInfo.Builder stream =
        WatchStreamInfo.newBuilder().setAddress("10.0.0.9:4711").setStalledMillis(stalledMillis);
    member.details.put(
        Detail.WATCHES, WatchStreamsResponse.newBuilder().addStreams(stream).build());
  }

  private static void certificate(Readings member, Duration left) {
    member.describe(
        member
            .description()
            .addCertificates(
                CertificateInfo.newBuilder()
                    .setFlag("peer-cert-file")
                    .setNotAfterMillis(NOW.plus(left).toEpochMilli())));
  }

  static void backup(Readings member, String state, long revision, long ageSeconds) {
    member.details.put(
        Detail.BACKUP,
        BackupResponse.newBuilder()
            .setState(state)
            .setRevision(revision)
            .setAgeMillis(1_000 * ageSeconds)
            .build());
  }

  private static void clock(Readings member, long aheadMillis) {
    member.describe(member.description().setTimeMillis(NOW.toEpochMilli() + aheadMillis));
  }

  @Test
  void aRevisionThatLuaRoundsGetsANote() {
    Readings member = new Readings(1);
    recovered(member, 99_999_999_999_999L);
    assertTrue(SetupRules.revisionNote(List.of(member.checkup())).isEmpty());
    recovered(member, 100_000_000_000_000L);
    assertTrue(SetupRules.revisionNote(List.of(member.checkup())).orElseThrow().contains("APISIX"));
  }

  private static void recovered(Readings member, long revision) {
    member.first.revision = revision;
    member.last.revision = revision;
    member.metric("etcd_debugging_mvcc_compact_revision", (double) revision);
  }
}
