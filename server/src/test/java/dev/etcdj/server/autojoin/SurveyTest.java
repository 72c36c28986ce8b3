package dev.etcdj.server.autojoin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.server.autojoin.Advice.Step;
import dev.etcdj.server.autojoin.JoinMessages.ClusterView;
import dev.etcdj.server.autojoin.JoinMessages.Position;
import dev.etcdj.server.autojoin.JoinMessages.Status;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.joinfiles.Exclusion;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Guarantee: the advice of all members can be followed at once. Survivors name one member, and of
/// two clusters exactly one gives way.
///
/// Method: up to five members respond as a test describes them; the others are silent.
class SurveyTest {
  private static final int NO_LEADER = -1;
  private static final long RECOVERED = 1_800_000_000_000_000L;

  private final Map<Integer, ClusterView> views = new HashMap<>();
  private final List<Integer> empty = new ArrayList<>();
  private boolean hasBackup;
  private @Nullable Exclusion ofEmptyMembers;

  private static long id(long cluster, int index) {
    return cluster * 100 + index;
  }

  /// The members at `running` belong to a cluster of the first `voters` members.
  private void cluster(long cluster, int voters, int leader, long revision, int... running) {
    List<Position> positions =
        IntStream.range(0, voters).mapToObj(i -> new Position(i, id(cluster, i), false)).toList();
    long leaderId = leader == NO_LEADER ? 0 : id(cluster, leader);
    for (int index : running) {
      views.put(
          index,
          new ClusterView(cluster, leaderId, 2, 50, positions, revision, false, "/d" + index));
    }
  }

  private Survey survey(int self) throws Exception {
    String listed =
        IntStream.range(0, 5)
            .mapToObj(i -> "m%d=http://m%d:2380".formatted(i, i))
            .collect(Collectors.joining(","));
    URI url = URI.create("http://m%d:2380".formatted(self));
    ServerConfig config =
        ServerConfig.builder()
            .identity(c -> c.name("m" + self).advertisePeerUrls(List.of(url)))
            .cluster(c -> c.initialMembers(listed))
            .build();
    JoinPeers peers = new JoinPeers(config, (_, _, _, _, _) -> {}, new Timers(() -> 0, () -> {}));
    JoinPeers.Round round = new JoinPeers.Round(new TreeMap<>(), new TreeMap<>());
    for (int index = 0; index < 5; index++) {
      ClusterView view = views.get(index);
      if (view != null || empty.contains(index)) {
        long id = view == null ? 7 : id(view.id(), index);
        var exclusion = view == null ? ofEmptyMembers : null;
        round.statuses().put(index, new Status(peers.sender(index), id, 0, view, exclusion));
      } else {
        round.problems().put(index, "does not respond");
      }
    }
    Status own = Objects.requireNonNull(round.statuses().remove(self));
    boolean hasLeader = Objects.requireNonNull(own.cluster()).leader() != 0;
    return new Survey(peers, own, round, hasLeader, hasBackup, _ -> false);
  }

  private void assertAdvice(int self, int size, Step step, String... members) throws Exception {
    Advice advice = survey(self).adviseWithoutLeader(size, 0);
    assertEquals(step, advice.step(), advice::toString);
    assertEquals(List.of(members), advice.members());
  }

  @Test
  void aTermHasEndedOnlyIfItsLeaderSaysSo() throws Exception {
    cluster(1, 3, 0, 9, 1);
    assertEquals(0, survey(1).endedTerm());
    cluster(1, 3, 0, 9, 0);
    assertEquals(0, survey(1).endedTerm());
    cluster(1, 3, NO_LEADER, 9, 0);
    assertEquals(2, survey(1).endedTerm());
  }

  @Test
  void equalSurvivorsNameTheSameMemberAndItsDirectory() throws Exception {
    cluster(1, 5, NO_LEADER, 9, 3, 4);
    empty.addAll(List.of(0, 1, 2));
    assertAdvice(3, 5, Step.RECOVER_QUORUM, "m3");
    assertEquals(survey(3).adviseWithoutLeader(5, 0), survey(4).adviseWithoutLeader(5, 0));
    assertTrue(survey(4).adviseWithoutLeader(5, 0).remedy().contains("--data-dir=/d3`"));
  }

  @Test
  void aClusterThatWasReplacedIsNotRecovered() throws Exception {
    ofEmptyMembers = new Exclusion(RECOVERED);
    empty.addAll(List.of(1, 2));
    cluster(1, 3, NO_LEADER, 9, 0);
    assertAdvice(0, 3, Step.SET_ASIDE, "m0");
    cluster(1, 3, NO_LEADER, RECOVERED, 0);
    assertAdvice(0, 3, Step.RECOVER_QUORUM, "m0");
  }

  @Test
  void theSurvivorWithMoreDataIsNamed() throws Exception {
    cluster(1, 5, NO_LEADER, 9, 3);
    cluster(1, 5, NO_LEADER, 10, 4);
    empty.addAll(List.of(0, 1, 2));
    assertAdvice(3, 5, Step.RECOVER_QUORUM, "m4");
    assertAdvice(4, 5, Step.RECOVER_QUORUM, "m4");
  }

  @Test
  void nobodyIsNamedWhileAMemberIsSilent() throws Exception {
    cluster(1, 5, NO_LEADER, 9, 4);
    empty.addAll(List.of(0, 1, 2));
    assertAdvice(4, 5, Step.START_MEMBERS, "m3");
  }

  @Test
  void membersThatStoppedBeforeTheirRemovalNeedTheSizeBack() throws Exception {
    cluster(1, 3, NO_LEADER, 9, 0);
    assertAdvice(0, 1, Step.FIX_SIZE);
  }

  @Test
  void aMajorityWithDataIsNeverToldToRecover() throws Exception {
    cluster(1, 3, NO_LEADER, 9, 1, 2);
    empty.add(0);
    assertAdvice(1, 3, Step.FIX_NETWORK, "m1");
  }

  @Test
  void theAdviceSaysWhenTheBackupHasMore() throws Exception {
    cluster(1, 3, NO_LEADER, 9, 2);
    empty.addAll(List.of(0, 1));
    assertFalse(survey(2).adviseWithoutLeader(3, 9).reason().contains("backup"));
    assertTrue(survey(2).adviseWithoutLeader(3, 12).reason().contains("backup has more"));
  }

  @Test
  void aFounderOnAnOldVolumeGivesWayToTheMajority() throws Exception {
    cluster(1, 1, 0, RECOVERED, 0);
    cluster(2, 3, 1, 5, 1, 2);
    assertEquals(List.of(1, 2), survey(0).winners());
    assertEquals(Step.SET_ASIDE, survey(0).adviseYielding(List.of(1, 2)).step());
    assertEquals(List.of(), survey(1).winners());
  }

  @Test
  void aFounderOnAnOldCopyOfTheSameClusterGivesWay() throws Exception {
    cluster(1, 1, 0, 2, 0);
    cluster(1, 3, 1, 9, 1, 2);
    assertEquals(List.of(1, 2), survey(0).winners());
    assertEquals(List.of(), survey(1).winners());
  }

  @Test
  void anOldCopyGivesWayToOneMemberThatStillTakesItForTheLeader() throws Exception {
    cluster(1, 1, 0, 2, 0);
    cluster(1, 3, 0, 9, 1);
    assertEquals(List.of(1), survey(0).winners());
  }

  @Test
  void anOldMajorityGivesWayToTheClusterThatWasRestoredFromItsBackup() throws Exception {
    hasBackup = true;
    cluster(1, 3, 1, 9, 1, 2);
    cluster(2, 1, 0, RECOVERED, 0);
    assertEquals(List.of(0), survey(1).winners());
    assertEquals(List.of(), survey(0).winners());
  }

  @Test
  void aStrayVolumeDoesNotStopAWorkingCluster() throws Exception {
    hasBackup = true;
    cluster(1, 3, NO_LEADER, RECOVERED, 2);
    cluster(2, 3, 0, 9, 0, 1);
    assertEquals(List.of(), survey(0).winners());
    assertAdvice(2, 3, Step.SET_ASIDE, "m2");
  }

  @Test
  void aMemberIsNotToldToGiveUpWhileItsMajorityMayReturn() throws Exception {
    cluster(1, 1, 0, 2, 0);
    cluster(2, 3, NO_LEADER, 9, 1);
    assertAdvice(1, 3, Step.START_MEMBERS, "m2");
  }
}
