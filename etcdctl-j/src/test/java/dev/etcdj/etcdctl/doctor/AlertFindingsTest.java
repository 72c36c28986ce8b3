package dev.etcdj.etcdctl.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.etcdctl.doctor.Finding.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/// Guarantee: whatever fires an alert that we ship gives a finding.
/// Method: for each alert in the files, five minutes of readings that just meet its condition.
class AlertFindingsTest {
  private static final Pattern ALERT = Pattern.compile("- alert: (\\w+)");
  private static final long WINDOW_MILLIS = 300_000;

  private record Case(Kind finding, Consumer<Readings> condition) {}

  private static Case of(String alert) {
    return switch (alert) {
      case "etcdMembersDown", "etcdInsufficientMembers" ->
          new Case(Kind.MEMBER_DOWN, Readings::down);
      case "etcdNoLeader" -> new Case(Kind.CUT_OFF, m -> m.last.leader = 0);
      case "etcdHighNumberOfLeaderChanges" -> new Case(Kind.ELECTIONS, m -> m.last.term += 2);
      case "etcdHighNumberOfFailedGRPCRequests" ->
          new Case(
              Kind.FAILED_REQUESTS,
              m -> {
                m.last.add("grpc_server_handled_total{grpc_code=\"OK\"}", 989);
                m.last.add("grpc_server_handled_total{grpc_code=\"Internal\"}", 11);
              });
      case "etcdGRPCRequestsSlow" ->
          tail(
              Kind.SLOW_REQUESTS,
              "grpc_server_handling_seconds",
              "grpc_method=\"Put\",grpc_type=\"unary\",",
              0.2);
      case "etcdMemberCommunicationSlow" ->
          tail(Kind.SLOW_LINK, "etcd_network_peer_round_trip_time_seconds", "To=\"3\",", 0.2);
      case "etcdHighNumberOfFailedProposals" ->
          rise(Kind.FAILED_REQUESTS, "etcd_server_proposals_failed_total", 1_501);
      case "etcdHighFsyncDurations" -> tail(Kind.SLOW_WAL, Readings.FSYNCS, "", 0.6);
      case "etcdHighCommitDurations" ->
          tail(Kind.SLOW_STORE, "etcd_disk_backend_commit_duration_seconds", "", 0.3);
      case "etcdDatabaseQuotaLowSpace" ->
          new Case(Kind.FRAGMENTATION, m -> m.size(Readings.QUOTA * 96 / 100, 900_000));
      case "etcdExcessiveDatabaseGrowth" ->
          new Case(Kind.STORE_QUOTA, m -> m.last.inUse += Readings.QUOTA / 48);
      case "etcdDatabaseHighFragmentationRatio" ->
          new Case(Kind.FRAGMENTATION, m -> m.size(211_000_000, 105_000_000));
      case "etcdjLeadershipHandedOver" ->
          rise(Kind.LEADER_TRANSFER, "etcdj_server_leadership_hand_overs_total", 1);
      // The finding names the cause, of which this is one.
      case "etcdjMemberShedsClients" ->
          new Case(Kind.STALLED_WAL, m -> m.metric("etcdj_disk_wal_stall_seconds", 76));
      // The leader raises this alarm for a difference that it counts.
      case "etcdjMembersDiffer" -> new Case(Kind.CORRUPT, m -> m.last.errors.add("alarm:CORRUPT"));
      case "etcdjReplicaLags" ->
          new Case(Kind.LAGGING, m -> m.metric("etcdj_server_replica_lag_seconds", 11));
      case "etcdjBackupOld" ->
          new Case(Kind.BACKUP_STALE, m -> DoctorTest.backup(m, "waiting", 800, 61));
      case "etcdjBackupDamaged" -> rise(Kind.BACKUP_DAMAGED, "etcdj_backup_breaks_total", 1);
      case "etcdjBackupRefused" ->
          new Case(Kind.BACKUP_REFUSED, m -> DoctorTest.backup(m, "refused", 0, 1));
      case "etcdjPrefixQuotaAlmostUsed" ->
          new Case(Kind.PREFIX_NEARLY_FULL, m -> DoctorTest.quota(m, 91, false));
      case "etcdjPrefixQuotaRefusesWrites" ->
          rise(Kind.PREFIX_REFUSES, "etcdj_quota_exceeded_total{mode=\"enforce\"}", 1);
      case "etcdjQuotaFileInvalid" ->
          new Case(Kind.QUOTA_FILE, m -> m.metric("etcdj_quota_file_valid", 0));
      default -> throw new AssertionError("doctor has no finding for the alert " + alert);
    };
  }

  private static Case rise(Kind finding, String series, int amount) {
    return new Case(finding, m -> m.last.add(series, amount));
  }

  private static Case tail(Kind finding, String histogram, String labels, double seconds) {
    return new Case(
        finding,
        m -> {
          m.last.observe(histogram, labels, 980, 0.001);
          m.last.observe(histogram, labels, 20, seconds);
        });
  }

  private static List<Kind> findings(Consumer<Readings> condition) {
    List<Readings> members = List.of(new Readings(1), new Readings(2), new Readings(3));
    members.forEach(member -> member.windowMillis = WINDOW_MILLIS);
    condition.accept(members.get(1));
    return Readings.diagnose(members).findings().stream().map(Finding::kind).toList();
  }

  @TestFactory
  Stream<DynamicTest> everyAlertHasAFinding() throws IOException {
    String rules =
        Files.readString(Path.of("../docs/operating/monitoring/alerts.yaml"))
            + Files.readString(Path.of("../deploy/helm/etcd-j/files/alerts.yaml"));
    List<String> alerts =
        ALERT.matcher(rules).results().map(one -> one.group(1)).distinct().toList();
    assertFalse(alerts.isEmpty());
    assertEquals(List.of(), findings(_ -> {}));
    return alerts.stream().map(alert -> DynamicTest.dynamicTest(alert, () -> check(of(alert))));
  }

  private static void check(Case alert) {
    List<Kind> found = findings(alert.condition);
    assertTrue(found.contains(alert.finding), found::toString);
  }
}
