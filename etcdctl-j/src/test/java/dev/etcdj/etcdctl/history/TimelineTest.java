package dev.etcdj.etcdctl.history;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.doctor.PastFindings;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.etcdctl.top.Rankings;
import dev.etcdj.proto.etcdjpb.HistoryEvent;
import dev.etcdj.proto.etcdjpb.HistoryEvent.Kind;
import dev.etcdj.proto.etcdjpb.HistoryPeriod;
import dev.etcdj.proto.etcdjpb.HistoryReading;
import dev.etcdj.proto.etcdjpb.HistoryResponse;
import dev.etcdj.proto.etcdjpb.HistorySample;
import dev.etcdj.proto.etcdjpb.TopRequest;
import dev.etcdj.proto.etcdjpb.TopRequest.Order;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Guarantee: the timeline tells each incident once, with its cause and its end, and calls nothing
/// trouble that a healthy cluster does. Method: written histories of members whose clocks are days
/// apart. `HistoryCommandsTest` has real members.
class TimelineTest {
  private static final Instant BEGIN = Instant.parse("2026-01-31T13:00:00Z");
  private static final Instant NOW = BEGIN.plusSeconds(3_600);

  private final Map<Integer, HistoryPeriod.Builder> periods = new TreeMap<>();

  private static long clock(int member, int second) {
    return Duration.ofDays(member).plusSeconds(second).toMillis();
  }

  private HistoryPeriod.Builder period(int member) {
    return periods.computeIfAbsent(member, _ -> HistoryPeriod.newBuilder());
  }

  private HistoryEvent.Builder event(int member, int second, Kind kind) {
    return period(member).addEventsBuilder().setTimeMillis(clock(member, second)).setKind(kind);
  }

  private HistorySample.Builder sample(int second) {
    return period(1).addSamplesBuilder().setTimeMillis(clock(1, second)).setDurationMillis(10_000);
  }

  private Timeline timeline() {
    List<MemberHistory> members = new ArrayList<>();
    periods.forEach(
        (id, period) -> {
          HistoryResponse.Builder response =
              HistoryResponse.newBuilder().setNowMillis(clock(id, 3_600)).addPeriods(period);
          response.getHeaderBuilder().setMemberId(id);
          members.add(MemberHistory.of("m" + id, response.build(), NOW, BEGIN));
        });
    return PastFindings.timeline(
        new ClusterHistory(BEGIN, NOW, members, ClusterHistory.names(members), List.of()),
        words -> "etcdctl-j " + words);
  }

  private void assertTrouble(String... expected) {
    assertEquals(
        List.of(expected),
        timeline().entries().stream()
            .filter(entry -> entry.kind().isTrouble())
            .map(
                entry -> second(entry.start()) + ".." + second(entry.end()) + " " + entry.summary())
            .toList());
  }

  private static String second(Instant time) {
    return time == null ? "" : Long.toString(Duration.between(BEGIN, time).toSeconds());
  }

  private void theOthersLoseTheLeader() {
    for (int member : List.of(2, 3)) {
      event(member, 98 + member, Kind.PEER_LOST).setMember(1).setDetail("m1");
      event(member, 100, Kind.LEADER_LOST).setMember(1);
      event(member, 101, Kind.LEADER_ELECTED).setMember(2).setNumber(5).setPreviousLeader(1);
    }
  }

  private void itReturns() {
    event(1, 200, Kind.STARTED);
    event(1, 201, Kind.LEADER_ELECTED);
    event(2, 201, Kind.PEER_CONNECTED).setMember(1);
    event(3, 201, Kind.PEER_CONNECTED).setMember(1);
  }

  @Test
  void aKilledLeaderIsNamedBeforeAndAfterItsRestart() {
    theOthersLoseTheLeader();
    assertTrouble(
        "100.. m2 lost its connection to m1.",
        "101..101 m2 was elected in term 5, after the leader m1 became unreachable: it was stopped, killed or cut off.");
    assertTrue(timeline().lines().getFirst().endsWith("some of which is not over."));
    event(1, 92, Kind.CRASHED);
    itReturns();
    assertTrouble(
        "92..200 m1 was killed or crashed, up to 10 s after this time.",
        "101..101 m2 was elected in term 5, after the leader m1 was killed or crashed.");
    assertTrue(timeline().lines().getFirst().endsWith("that is over."));
  }

  private HistoryEvent.Builder loss(int member, String prefix, long keys, long lastRevision) {
    HistoryEvent.Builder event = event(member, 101 + member, Kind.KEYS_LOST);
    event
        .getLossBuilder()
        .setPrefix(copyFromUtf8(prefix))
        .setKeysBefore(900)
        .setKeysLost(keys)
        .setFirstRevision(50)
        .setLastRevision(lastRevision)
        .setAgeMillis(2_000);
    return event;
  }

  @Test
  void aDeletedNamespaceIsToldOnceWithItsClientAndItsUndo() {
    loss(1, "/registry/pods/shop/", 500, 600);
    loss(1, "/registry/pods/shop/", 800, 900);
    loss(1, "/registry/", 810, 910);
    loss(2, "/registry/pods/shop/", 800, 900).setDetail("api:1");
    assertTrouble("100..100 800 of the 900 keys under /registry/pods/shop/ were deleted.");
    assertTrue(timeline().entries().getFirst().evidence().contains("The client was api:1."));
    assertEquals(
        "Undo: etcdutl-j undo --revision 49 --through-revision 900 --last-values --namespace shop",
        timeline().lines().getLast().strip());
  }

  @Test
  void aPrefixThatAShellWouldCutIsNarrowedByAPattern() {
    loss(1, "n\0/", 900, 50);
    assertEquals(
        "--revision 49 --through-revision 50 --last-values --match '^\\x{6e}\\x{0}\\x{2f}' n",
        timeline().entries().getFirst().next());
  }

  @Test
  void oneDeleteIsToldForItsWidestPrefix() {
    loss(1, "/registry/pods/shop/", 800, 50);
    loss(1, "", 900, 50);
    assertTrouble("100..100 900 of the 900 keys of the store were deleted.");
    assertEquals(
        "--revision 49 --through-revision 50 --last-values ''",
        timeline().entries().getFirst().next());
  }

  @Test
  void aStaleBackupIsToldUnlessAnotherMemberFoundItHealthy() {
    sample(10).getBackupBuilder().setState("waiting").setAgeMillis(10_000);
    sample(100).getBackupBuilder().setState("failing").setRevision(5).setAgeMillis(30_000);
    String stale =
        " The backup is stale: a restore would lose the writes of the last "
            + Units.seconds(30)
            + ".";
    assertTrouble("90.." + stale);
    sample(110).getBackupBuilder().setState("healthy");
    assertTrouble("90..100" + stale);
    period(2)
        .addSamplesBuilder()
        .setTimeMillis(clock(2, 95))
        .getBackupBuilder()
        .setState("healthy");
    assertTrouble();
  }

  @Test
  void lockedOutClientsAreToldButNotAMistypedPassword() {
    reading(90);
    reading(100)
        .putMetrics(handled("Authenticate", "InvalidArgument"), 3)
        .putMetrics(handled("Put", "Unauthenticated"), 50);
    reading(110).putMetrics(handled("Authenticate", "InvalidArgument"), 23);
    reading(120).putMetrics(handled("Put", "PermissionDenied"), 20);
    assertTrouble(
        "100..110 m1 refuses logins.", "110.. m1 denies requests that have no permission.");
  }

  private HistoryReading.Builder reading(int second) {
    HistoryReading.Builder reading =
        sample(second).getReadingBuilder().putMetrics("etcdj_version", 1);
    reading.getStatusBuilder().setLeader(1).getHeaderBuilder().setMemberId(1);
    return reading;
  }

  private static String handled(String method, String code) {
    return "grpc_server_handled_total{grpc_method=\"%s\",grpc_code=\"%s\"}".formatted(method, code);
  }

  @Test
  void countersBeginAtZeroAfterAStartAndAreUnknownAfterAGap() {
    reading(100).putMetrics(handled("Put", "Canceled"), 500);
    event(1, 200, Kind.STARTED);
    event(1, 201, Kind.LEADER_ELECTED);
    reading(210).putMetrics(handled("Put", "Canceled"), 20);
    reading(300).putMetrics(handled("Put", "Canceled"), 900);
    assertTrouble("200..210 Requests time out on m1.");
  }

  @Test
  void aSampleInTheMiddleOfAnElectionIsNoTrouble() {
    reading(90);
    reading(100).getStatusBuilder().setLeader(0);
    event(1, 100, Kind.LEADER_LOST);
    HistoryEvent.Builder elected = event(1, 101, Kind.LEADER_ELECTED);
    assertTrouble();
    elected.setTimeMillis(clock(1, 108));
    assertTrouble("100..108 m1 had no leader.");
    assertEquals(List.of("no-leader"), timeline().entries().getFirst().findings());
  }

  @Test
  void aMemberReportsNoStateForTheTimeThatItWasDown() {
    event(1, 0, Kind.STARTED);
    event(1, 10, Kind.PEER_LOST).setMember(2).setDetail("m2");
    event(1, 100, Kind.STOPPED);
    itReturns();
    assertTrouble("0..100 m1 had no leader.", "10..100 m1 lost its connection to m2.");
  }

  @Test
  void aLeaderThatWasJustAddedIsNotSaidToBeRemoved() {
    event(2, 98, Kind.MEMBER_ADDED).setMember(1);
    event(2, 101, Kind.LEADER_ELECTED).setMember(2).setNumber(5).setPreviousLeader(1);
    assertTrouble(
        "101..101 m2 was elected in term 5, after the leader 1 lost its role for a cause that no history shows.");
  }

  @Test
  void aTransferIsNoTroubleWithoutTheHistoryOfTheOldLeader() {
    event(3, 100, Kind.LEADER_ELECTED).setMember(2).setNumber(5).setPreviousLeader(1);
    HistoryEvent.Builder onSuccessor = event(2, 101, Kind.LEADER_ELECTED);
    onSuccessor.setMember(2).setNumber(5).setPreviousLeader(1).setByTransfer(true);
    assertTrouble();
    assertEquals(
        "m2 was elected in term 5, after the leader 1 handed over.",
        timeline().entries().getFirst().summary());

    event(1, 100, Kind.LEADER_TRANSFERRED).setDetail("disk");
    assertTrouble(
        "100..100 m2 was elected in term 5, after the leader m1 handed over because its disk was slow or full.");
  }

  @Test
  void aMinuteWithoutDataHasAnEmptyRankingForThePage() {
    event(1, 92, Kind.CRASHED);
    var json = timeline().history().topOrEmpty(BEGIN, Rankings.By.CLIENT, Order.BYTES, 10).json();
    assertEquals("[]", json.get("entries").toString());
    assertTrue(json.get("notes").toString().contains("No member has recorded"));
    assertFalse(json.toString().contains("NaN"));
  }

  @Test
  void aPlannedRestartIsNoTrouble() {
    theOthersLoseTheLeader();
    event(1, 100, Kind.LEADER_TRANSFERRED).setDetail("shutdown");
    event(1, 100, Kind.STOPPED);
    itReturns();
    assertTrouble();
    assertEquals(3, timeline().entries().size());
  }

  @Test
  void anAlarmLastsFromBeforeTheHourAndThroughARestart() {
    event(1, -100, Kind.ALARM_RAISED).setMember(1).setDetail("NOSPACE");
    event(1, 50, Kind.STARTED);
    event(1, 51, Kind.LEADER_ELECTED);
    event(1, 51, Kind.ALARM_RAISED).setMember(1).setDetail("NOSPACE");
    assertTrouble("-100.. m1 had the alarm NOSPACE.");
    event(1, 70, Kind.ALARM_CLEARED).setMember(1).setDetail("NOSPACE");
    assertTrouble("-100..70 m1 had the alarm NOSPACE.");
  }

  @Test
  void samplesOfRelease030JoinIntoEpisodes() {
    sample(-10).putRefusals("open_calls", 5);
    sample(10).putRefusals("open_calls", 50).putErrors("ResourceExhausted", 50);
    sample(20).putRefusals("open_calls", 5);
    sample(30).putErrors("OutOfRange", 500).setRequests(500).setSlowRequests(20);
    sample(40).putQuotaRefusals("/a\033/", 1);
    sample(50).putErrors("Unavailable", 50);
    sample(60).setGcPauseMillis(4_000).setSlowRequests(20);
    sample(70).getFsyncsBuilder().setCount(9).setP50Micros(50_000);
    sample(100).putRefusals("open_calls", 5);
    assertTrouble(
        "0..20 m1 refuses requests.",
        "30..40 The quota by prefix refuses writes to /a\\x1b/.",
        "40..50 Requests fail on m1.",
        "50..60 Garbage collection slows m1 down.",
        "50..60 m1 responds slowly.",
        "60..70 The disk of m1 is slow.",
        "90.. m1 refuses requests.");
  }

  @Test
  void anApiServerThatStartsIsNoLoop() {
    listPods(1);
    assertTrouble();
    listPods(5);
    assertTrouble("80..90 The client host:1 reads the same keys again and again.");
  }

  private void listPods(int passes) {
    long bytes = 1_500_000_000;
    HistoryPeriod.Builder period = period(1).clear().setRankedMillis(clock(1, 100));
    sample(90);
    sample(100);
    period.addUsageBuilder().setPrefix(copyFromUtf8("/registry/pods/")).setLiveBytes(bytes);
    Map.of(TopRequest.Group.CLIENT, "host:1", TopRequest.Group.PREFIX, "/registry/pods/")
        .forEach(
            (group, name) ->
                period
                    .addRankingsBuilder()
                    .setGroup(group)
                    .setOrder(TopRequest.Order.BYTES)
                    .getTopBuilder()
                    .setWindowMillis(60_000)
                    .addEntriesBuilder()
                    .setName(copyFromUtf8(name))
                    .setReads(300)
                    .setResponseBytes(passes * bytes));
  }

  @Test
  void timesHaveThreeForms() {
    ZonedDateTime now = NOW.atZone(ZoneOffset.ofHours(10));
    for (String text :
        List.of("10m", "10m ago", "-10m", "23:50", "23:50:00", "2026-01-31T13:50:00Z")) {
      assertEquals(NOW.minusSeconds(600), HistoryTimes.parse(text, now), text);
    }
    for (String text : List.of("", "10", "25:00", "2026-01-31T13:50:00", "2027-01-01T00:00:00Z")) {
      assertThrows(Failure.class, () -> HistoryTimes.parse(text, now), text);
    }
  }
}
