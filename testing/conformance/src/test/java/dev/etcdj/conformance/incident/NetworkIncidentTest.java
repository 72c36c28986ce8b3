package dev.etcdj.conformance.incident;

import dev.etcdj.etcdctl.doctor.Finding.Kind;
import dev.etcdj.testkit.FaultyLink;
import dev.etcdj.testkit.FaultyLink.Direction;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/// Guarantee: the doctor names faults between members, and its commands work during them.
/// Method: three members behind [FaultyLink]s; m1 leads.
@EnabledIfSystemProperty(named = "slow", matches = ".*", disabledReason = "ask for it with -Dslow")
class NetworkIncidentTest extends IncidentFixture {
  private static final Pattern DIALER = Pattern.compile("(?i)X-PeerURLs: *(\\S+)");

  private final List<FaultyLink> links = new ArrayList<>();
  private IncidentMember m1;
  private IncidentMember m2;
  private IncidentMember m3;

  @BeforeEach
  void start() throws Exception {
    closedLater(() -> links.forEach(FaultyLink::close));
    m1 = member("m1");
    m2 = member("m2");
    m3 = member("m3");
    for (IncidentMember member : List.of(m1, m2, m3)) {
      links.add(new FaultyLink(member.spec.peerPort()));
      member.spec.advertisePeerUrl(links.getLast().url());
    }
    startCluster(m1, m2, m3);
    makeLeader(m1, m2, m3);
    options = "--window 2s";
  }

  /// Tests the peer URLs of the sender and the receiver. A request that does not name its member
  /// has an empty URL.
  private static boolean goes(
      FaultyLink link, Direction direction, BiPredicate<String, String> fromTo) {
    Matcher header = DIALER.matcher(direction.firstBytes());
    String dialer = header.find() ? header.group(1) : "";
    return direction.toTarget() ? fromTo.test(dialer, link.url()) : fromTo.test(link.url(), dialer);
  }

  private void refuse(BiPredicate<String, String> fromTo) {
    links.forEach(link -> link.refuse(direction -> goes(link, direction, fromTo)));
  }

  @Test
  @Ends({Kind.BROKEN_LINK, Kind.CUT_OFF, Kind.NOSPACE})
  void connectionsAreCut() throws Exception {
    List<String> followers = List.of(m2.peerUrl(), m3.peerUrl());
    refuse((from, to) -> followers.containsAll(List.of(from, to)));
    follow(Kind.BROKEN_LINK, "m2 has no connection to m3");
    refuse((from, to) -> List.of(from, to).contains(m3.peerUrl()));
    connectByEnvironment(m3);
    follow(Kind.CUT_OFF, "m3 has no leader");
    // This command must avoid the operator's own endpoint.
    m1.call("maintenance/alarm", "{'action':'ACTIVATE','alarm':'NOSPACE','memberID':'1'}");
    follow(Kind.NOSPACE, "alarm disarm");
    links.forEach(FaultyLink::heal);
  }

  @Test
  @Ends(Kind.NO_COMMITS)
  void aFollowerOnlyReceives() throws Exception {
    BiPredicate<String, String> fromM3 = (from, _) -> from.equals(m3.peerUrl());
    links.forEach(link -> link.cut(direction -> goes(link, direction, fromM3)));
    repeat(1, 100, () -> m3.tryPut("k", 1));
    follow(Kind.NO_COMMITS, "on m3");
    links.forEach(FaultyLink::heal);
    m3.put("k", 1);
  }

  @Test
  @Ends({Kind.SLOW_LINK, Kind.LAGGING})
  void aFollowerHasASlowLink() throws Exception {
    BiPredicate<String, String> toM3 = (_, to) -> to.equals(m3.peerUrl());
    links.forEach(link -> link.throttle(direction -> goes(link, direction, toM3) ? 250 : 0));
    follow(Kind.SLOW_LINK, "to m3");
    repeat(1, 100, () -> m1.tryPut("k", 20_000));
    follow(Kind.LAGGING, "m3 is more than");
    links.forEach(FaultyLink::heal);
    options = "--window 5s"; // includes a round trip on each link
  }

  @Test
  @Ends(Kind.ELECTIONS)
  void aScriptKeepsMovingTheLeader() throws Exception {
    Action thereAndBack =
        () -> {
          makeLeader(m2, m1, m3);
          makeLeader(m1, m2, m3);
        };
    try (AutoCloseable _ = repeat(1, 500, thereAndBack)) {
      follow(Kind.ELECTIONS, "");
    }
  }
}
