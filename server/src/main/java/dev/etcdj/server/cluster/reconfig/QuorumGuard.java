package dev.etcdj.server.cluster.reconfig;

import dev.etcdj.core.consensus.propose.Connections;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.proto.status.RpcError;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Refuses changes of the members after which those that run may be no majority
/// (`--strict-reconfig-check`). Judges by what this member knows and whom it is connected to.
///
/// A voter that cannot serve will soon stop acknowledging entries, so it does not count. The two
/// steps that replace it stay allowed, even if all voters are full: adding a learner, and removing
/// that voter.
///
/// @param strict whether it refuses more than the removal of the last voter
/// @param nanoClock in step with that of `connections`
public record QuorumGuard(
    boolean strict, Membership membership, Connections connections, LongSupplier nanoClock) {
  private static final Logger LOG = LoggerFactory.getLogger(QuorumGuard.class);

  /// A connection counts once it has stood for so long.
  private static final long HEALTHY_NANOS = 5_000_000_000L;

  /// CLUS-76, CLUS-77.
  @Nullable RpcError refusalToAdd(boolean learner) {
    List<Member> voters = voters();
    if (!strict || (voters.size() == 1 && (learner || started(voters) == 1))) {
      return null;
    }
    int majority = majority(voters.size() + 1);
    if (!learner && started(voters) < majority) {
      return notEnoughStarted("add");
    }
    return connected(learner ? voters : serving(voters)) < majority ? unhealthy("add") : null;
  }

  /// CLUS-82..84. The last voter is refused whatever the setting: nobody could decide anything
  /// without it.
  @Nullable RpcError refusalToRemove(long id) {
    Member member = membership.member(id);
    if (member != null && member.learner()) {
      return null;
    }
    List<Member> voters = voters();
    List<Member> others = voters.stream().filter(voter -> voter.id() != id).toList();
    if (others.isEmpty() || (strict && started(others) < majority(others.size()))) {
      return notEnoughStarted("remove");
    }
    if (!strict) {
      return null;
    }
    // Who is down is no part of the majority that runs.
    if (id != membership.self() && connections.activeSince(id) == 0) {
      return null;
    }
    List<Member> counted = connections.canServe(id) ? serving(voters) : voters;
    return connected(counted) - 1 < majority(voters.size() - 1) ? unhealthy("remove") : null;
  }

  /// The learner counts as a voter that has started (CLUS-101).
  @Nullable RpcError refusalToPromote() {
    List<Member> voters = voters();
    return strict && started(voters) + 1 < majority(voters.size() + 1)
        ? notEnoughStarted("promote")
        : null;
  }

  private List<Member> voters() {
    return membership.members().stream().filter(member -> !member.learner()).toList();
  }

  private List<Member> serving(List<Member> members) {
    return members.stream().filter(member -> connections.canServe(member.id())).toList();
  }

  private static long started(List<Member> members) {
    return members.stream().filter(Member::started).count();
  }

  private static int majority(int voters) {
    return voters / 2 + 1;
  }

  private long connected(List<Member> members) {
    long now = nanoClock.getAsLong();
    return members.stream()
        .mapToLong(Member::id)
        .filter(id -> id == membership.self() || isHealthy(connections.activeSince(id), now))
        .count();
  }

  private static boolean isHealthy(long activeSince, long now) {
    return activeSince != 0 && now - activeSince > HEALTHY_NANOS;
  }

  private static RpcError notEnoughStarted(String change) {
    LOG.warn("rejecting member {} request; not enough healthy members", change);
    return RpcError.MEMBER_NOT_ENOUGH_STARTED;
  }

  private static RpcError unhealthy(String change) {
    LOG.warn(
        "rejecting member {} request; local member has not been connected to majority peers for 5s,"
            + " reconfigure breaks active quorum",
        change);
    return RpcError.UNHEALTHY;
  }
}
