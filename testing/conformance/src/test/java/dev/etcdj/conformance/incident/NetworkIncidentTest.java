package dev.etcdj.conformance.incident;

import dev.etcdj.etcdctl.doctor.Finding.Kind;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/// Guarantee: the doctor names faults between members, and its commands work during them.
/// Method: three members behind [PeerProxies]; m1 leads.
@EnabledIfSystemProperty(named = "slow", matches = ".*", disabledReason = "ask for it with -Dslow")
class NetworkIncidentTest extends IncidentFixture {
  private final PeerProxies network = closedLater(new PeerProxies());
  private IncidentMember m1;
  private IncidentMember m2;
  private IncidentMember m3;

  @BeforeEach
  void start() throws Exception {
    m1 = member("m1");
    m2 = member("m2");
    m3 = member("m3");
    for (IncidentMember member : List.of(m1, m2, m3)) {
      network.add(member);
    }
    startCluster(m1, m2, m3);
    makeLeader(m1, m2, m3);
    options = "--window 2s";
  }

  @Test
  @Ends({Kind.BROKEN_LINK, Kind.CUT_OFF, Kind.NOSPACE})
  void connectionsAreCut() throws Exception {
    List<String> followers = List.of(m2.peerUrl(), m3.peerUrl());
    network.fault = (from, to) -> followers.containsAll(List.of(from, to)) ? PeerProxies.CUT : 0;
    follow(Kind.BROKEN_LINK, "m2 has no connection to m3");
    network.fault = (from, to) -> List.of(from, to).contains(m3.peerUrl()) ? PeerProxies.CUT : 0;
    connectByEnvironment(m3);
    follow(Kind.CUT_OFF, "m3 has no leader");
    // This command must avoid the operator's own endpoint.
    m1.call("maintenance/alarm", "{'action':'ACTIVATE','alarm':'NOSPACE','memberID':'1'}");
    follow(Kind.NOSPACE, "alarm disarm");
    network.heal();
  }

  @Test
  @Ends(Kind.NO_COMMITS)
  void aFollowerOnlyReceives() throws Exception {
    network.fault = (from, _) -> from.equals(m3.peerUrl()) ? Integer.MAX_VALUE : 0;
    repeat(1, 100, () -> m3.tryPut("k", 1));
    follow(Kind.NO_COMMITS, "on m3");
    network.heal();
    m3.put("k", 1);
  }

  @Test
  @Ends({Kind.SLOW_LINK, Kind.LAGGING})
  void aFollowerHasASlowLink() throws Exception {
    network.fault = (_, to) -> to.equals(m3.peerUrl()) ? 250 : 0;
    follow(Kind.SLOW_LINK, "to m3");
    repeat(1, 100, () -> m1.tryPut("k", 20_000));
    follow(Kind.LAGGING, "m3 is more than");
    network.heal();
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
