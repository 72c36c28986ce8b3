package dev.etcdj.server.cluster.reconfig;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.etcdj.core.consensus.propose.Connections;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: no change is let through after which the members that run could be no majority, and
/// none is refused that etcd lets through. Method: clusters in letters, one for each member, the
/// first being the one that is asked. Source: cluster.md CLUS-76..78, CLUS-82..84, CLUS-101;
/// tried on etcd 3.7.1.
class QuorumGuardTest {
  private static final long SECOND = 1_000_000_000L;
  private static final long NOW = 100 * SECOND;

  /// @param kinds `V` connected for 6 s, `n` connected for 5 s, `d` started and down, `u` never
  ///     started, `L` a learner, `f` as `V` but unable to serve
  private record Cluster(String kinds) implements Membership, Connections {
    @Override
    public long self() {
      return 1;
    }

    @Override
    public long clusterId() {
      return 0xc1;
    }

    @Override
    public List<Member> members() {
      List<Member> all = new ArrayList<>();
      for (int i = 0; i < kinds.length(); i++) {
        char kind = kinds.charAt(i);
        all.add(
            new Member(
                i + 1, kind == 'u' ? "" : "m" + i, List.of("http://" + i), List.of(), kind == 'L'));
      }
      return all;
    }

    @Override
    public @Nullable Member member(long id) {
      return id <= kinds.length() ? members().get((int) id - 1) : null;
    }

    @Override
    public boolean hasRemovedAny() {
      return false;
    }

    @Override
    public boolean isRemoved(long id) {
      return false;
    }

    @Override
    public @Nullable String clusterVersion() {
      return "3.7.0";
    }

    @Override
    public boolean canServe(long id) {
      return id > kinds.length() || kinds.charAt((int) id - 1) != 'f';
    }

    @Override
    public long activeSince(long id) {
      return id > kinds.length()
          ? 0
          : switch (kinds.charAt((int) id - 1)) {
            case 'V', 'L', 'f' -> NOW - 6 * SECOND;
            case 'n' -> NOW - 5 * SECOND;
            default -> 0;
          };
    }
  }

  private static QuorumGuard guard(String members, boolean strict) {
    Cluster cluster = new Cluster(members);
    return new QuorumGuard(strict, cluster, cluster, () -> NOW);
  }

  private static void check(@Nullable String expected, @Nullable RpcError refusal) {
    assertEquals(
        expected,
        refusal == null
            ? null
            : switch (refusal) {
              case MEMBER_NOT_ENOUGH_STARTED -> "unstarted";
              case UNHEALTHY -> "unhealthy";
              default -> refusal.name();
            });
  }

  /// CLUS-76..78: the new member counts as one that is down.
  @ParameterizedTest
  @CsvSource({
    "V, ,",
    "VL, ,",
    "u, unstarted,",
    "VV, ,",
    "Vn, unhealthy, unhealthy",
    "Vd, unhealthy, unhealthy",
    "Vu, unstarted, unhealthy",
    "VVV, ,",
    "VVn, unhealthy, unhealthy",
    "VVd, unhealthy, unhealthy",
    "VVu, unstarted, unhealthy",
    "VVf, unhealthy,",
    "fVV, unhealthy,",
    "fff, unhealthy,",
    "VVVf, ,",
    "VVVd, ,",
    "VVVu, ,",
    "VVVdd, unhealthy, unhealthy",
  })
  void adding(String members, @Nullable String voter, @Nullable String learner) {
    check(voter, guard(members, true).refusalToAdd(false));
    check(learner, guard(members, true).refusalToAdd(true));
    assertNull(guard(members, false).refusalToAdd(false));
  }

  /// CLUS-82..84. The last column is the member to remove; 9 is nobody.
  @ParameterizedTest
  @CsvSource({
    "V, unstarted, 1",
    "VV, , 2",
    "VV, , 1",
    "Vd, , 2",
    "Vu, , 2",
    "Vu, unstarted, 1",
    "VVV, , 3",
    "VVV, , 1",
    "VVn, unhealthy, 3",
    "VVd, , 3",
    "VVd, unhealthy, 2",
    "Vuu, unstarted, 2",
    "VVf, unhealthy, 2",
    "VVf, , 3",
    "fff, , 3",
    "Vfd, unhealthy, 2",
    "VVV, , 9",
    "VL, , 2",
    "VL, unstarted, 1",
    "VdL, , 3",
  })
  void removing(String members, @Nullable String refusal, long id) {
    check(refusal, guard(members, true).refusalToRemove(id));
    boolean isLastVoter = id == 1 && members.replace("L", "").length() == 1;
    check(isLastVoter ? "unstarted" : null, guard(members, false).refusalToRemove(id));
  }

  /// CLUS-101.
  @ParameterizedTest
  @CsvSource({"VL, ", "VVL, ", "VuL, ", "VuuL, unstarted", "VuuuL, unstarted"})
  void promoting(String members, @Nullable String refusal) {
    check(refusal, guard(members, true).refusalToPromote());
    assertNull(guard(members, false).refusalToPromote());
  }
}
