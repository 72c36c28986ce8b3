package dev.etcdj.server.autojoin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.server.autojoin.JoinMessages.ClusterView;
import dev.etcdj.server.autojoin.JoinMessages.Position;
import dev.etcdj.server.autojoin.JoinMessages.Sender;
import dev.etcdj.server.autojoin.JoinMessages.Status;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.joinfiles.Exclusion;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: the founder forms no cluster while a listed peer runs and has not said that it is
/// empty, even if the wanted size excludes that peer.
class JoinerTest {
  private static final String FOUNDER_URL = "http://m0:2380";

  @ParameterizedTest
  @CsvSource({
    "is down, 0, t, 1",
    "is empty, 200, t, 1",
    "runs without auto-join, 404, t, 0",
    "has another token, 200, other, 0",
  })
  void withASizeOfOne(String peer, int code, String token, int clustersFormed) throws Exception {
    Status status = new Status(new Sender("m1", token, FOUNDER_URL), 7, 1, null);
    assertEquals(
        clustersFormed,
        decide(1, code, status).stream().filter(Joiner.Decision.Form.class::isInstance).count(),
        peer);
  }

  @ParameterizedTest
  @CsvSource({
    "0, false, [m1] have data but no leader",
    "7, true, [m1] have given way to another cluster",
    "8, false, only the leader admits members; m2 does not respond"
  })
  void aWaitingMemberNamesTheCause(long leader, boolean yields, String reason) throws Exception {
    List<Position> members = List.of(new Position(1, 7, false), new Position(2, 8, false));
    ClusterView view = new ClusterView(5, leader, 1, 1, members, 1, yields, "/data");
    Status status = new Status(new Sender("m1", "t", FOUNDER_URL), 7, 1, view);
    assertEquals(
        reason, ((Joiner.Decision.Wait) decide(1, 200, status).getFirst()).advice().reason());
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 12})
  void aWantedPeersProofKeepsTheFounderFromForming(long takeOverRevision) throws Exception {
    Status status =
        new Status(new Sender("m1", "t", FOUNDER_URL), 7, 2, null, new Exclusion(takeOverRevision));
    Advice advice = ((Joiner.Decision.Wait) decide(2, 200, status).getFirst()).advice();
    assertEquals(Advice.Step.JOIN_OR_UNFENCE, advice.step());
    assertEquals(List.of("m1"), advice.members());
    assertInstanceOf(Joiner.Decision.Form.class, decide(1, 200, status).getFirst());
  }

  /// The member m1 gives this response, and m2 is down.
  private static List<Joiner.Decision> decide(int wanted, int code, Status response)
      throws Exception {
    ServerConfig config =
        ServerConfig.builder()
            .identity(c -> c.name("m0").advertisePeerUrls(List.of(URI.create(FOUNDER_URL))))
            .cluster(
                c ->
                    c.initialMembers("m0=" + FOUNDER_URL + ",m1=http://m1:2380,m2=http://m2:2380")
                        .token("t")
                        .autoJoin(join -> join.enabled(true).insecure(true)))
            .build();
    byte[] status = JoinMessages.encode(response);
    AtomicLong now = new AtomicLong();
    Timers timers = new Timers(now::get, () -> {});
    List<Joiner.Decision> decisions = new ArrayList<>();
    new Joiner(
            config,
            (urls, _, _, _, answer) ->
                answer.done(urls.contains("http://m1:2380") ? code : 0, status),
            size -> size.accept(wanted),
            timers,
            () -> 1)
        .decide(decisions::add);

    for (int step = 0; step < 100; step++) {
      now.addAndGet(100_000_000L);
      var _ = timers.doWork();
    }
    return decisions;
  }
}
