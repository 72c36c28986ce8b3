package dev.etcdj.server.autojoin;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.confchange.ConfChange.Kind;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.server.autojoin.JoinMessages.Request;
import dev.etcdj.server.config.ServerConfig;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Changes the members on the leader, one change at a time: it admits empty members as learners,
/// promotes learners that have caught up, and removes members beyond the wanted size. It keeps
/// nothing that the next leader would need. All state belongs to the timers' thread.
final class MembershipReconciler {
  private static final Logger LOG = LoggerFactory.getLogger(MembershipReconciler.class);
  private static final int REFUSED = 409;

  private final JoinPeers peers;
  private final AutoJoin.Parts parts;
  private final int maxLearners;
  private final long electionNanos;

  private boolean changing;

  /// A learner has caught up if it reaches, within an election timeout, what was committed when
  /// that time began (thesis §4.2.1). 0 while there is no learner.
  private long catchUpIndex;

  private long catchUpSinceNanos;

  MembershipReconciler(ServerConfig config, JoinPeers peers, AutoJoin.Parts parts) {
    this.peers = peers;
    this.parts = parts;
    this.maxLearners = config.cluster().maxLearners();
    this.electionNanos = config.timing().electionNanos();
  }

  /// A new leader's member list is complete only once it has applied an entry of its own term.
  private boolean mayChange() {
    RaftView view = parts.raft().view();
    return !changing && view.isLeader() && parts.appliedTerm().getAsLong() == view.term();
  }

  /// Makes one step for an empty member: removes its former self, or adds it as a learner.
  void admit(Request request, int size, PeerCalls.ResponseCallback answer) {
    int index = peers.indexOf(request.sender().name());
    if (index < 0
        || !request.sender().equals(peers.sender(index))
        || !request.peerUrls().equals(peers.urls(index))
        || request.id() == 0) {
      refuseSettings(answer, "its --initial-cluster does not list this member");
    } else if (request.clusterId() != parts.membership().clusterId()) {
      refuse(answer, "it runs in another cluster");
    } else if (request.maxLearners() != maxLearners) {
      refuseSettings(answer, "its --max-learners is " + maxLearners);
    } else if (JoinPeers.isBeyond(index, size)) {
      refuse(answer, "its wanted size is " + size);
    } else if (parts.membership().isRemoved(request.id())) {
      answer.done(JoinMessages.ID_REMOVED, "the ID was removed".getBytes(UTF_8));
    } else if (!mayChange()) {
      refuse(answer, "another change of the members or of the leader is in progress");
    } else {
      admitAt(index, request, answer);
    }
  }

  private void admitAt(int index, Request request, PeerCalls.ResponseCallback answer) {
    List<Member> members = parts.membership().members();
    Member former = members.stream().filter(m -> peers.indexOf(m) == index).findAny().orElse(null);
    if (former == null) {
      List<Member> learners = members.stream().filter(Member::learner).toList();
      int limit = parts.connections().learnerLimit(maxLearners);
      if (learners.size() >= limit) {
        refuse(answer, tooMany(learners));
        return;
      }
      Member learner = new Member(request.id(), "", request.peerUrls(), List.of(), true);
      byte[] context = MemberJson.encodeAddition(learner, limit);
      propose("adding a learner", Kind.ADD_LEARNER_NODE, learner, context, answer);
    } else if (former.id() != request.replaces()) {
      refuse(answer, "the members have changed since the request was made");
    } else if (parts.isConnected(former)) {
      refuse(answer, "member %s still runs at this URL".formatted(MemberIds.hex(former.id())));
    } else {
      propose(
          "removing a member that lost its data", Kind.REMOVE_NODE, former, new byte[0], answer);
    }
  }

  private String tooMany(List<Member> learners) {
    String reason = "the cluster has as many learners as --max-learners allows";
    return learners.stream()
        .filter(learner -> !isReplica(learner))
        .filter(learner -> !parts.isConnected(learner) || peers.indexOf(learner) < 0)
        .findFirst()
        .map(
            stuck ->
                "%s, and the one at %s is down or not listed: start it, or run `etcdctl-j member remove %s`"
                    .formatted(reason, stuck.peerUrls(), MemberIds.hex(stuck.id())))
        .orElse(reason);
  }

  private static void refuseSettings(PeerCalls.ResponseCallback answer, String reason) {
    answer.done(JoinMessages.SETTINGS_DIFFER, reason.getBytes(UTF_8));
  }

  static void refuse(PeerCalls.ResponseCallback answer, String reason) {
    answer.done(REFUSED, reason.getBytes(UTF_8));
  }

  /// Makes the next change that is due, if this member leads.
  void reconcile(int size) {
    if (!mayChange()) {
      catchUpIndex = 0;
      return;
    }
    List<Member> members = parts.membership().members();
    List<Member> unwanted =
        members.stream()
            .filter(m -> JoinPeers.isBeyond(peers.indexOf(m), size) && !isReplica(m))
            .toList();
    if (unwanted.stream().anyMatch(member -> member.id() == parts.membership().self())) {
      // A leader that removed itself could exit before the last voter learns of the commit.
      members.stream()
          .filter(m -> !m.learner() && !unwanted.contains(m) && parts.canServe(m))
          .findFirst()
          .ifPresent(this::transferLeadership);
    } else {
      // Members that are down go first, because the quorum needs the others until then.
      unwanted.stream()
          .filter(member -> keepsQuorumWithout(member, members))
          .min(Comparator.comparing(parts::isConnected).thenComparing(parts::canServe))
          .ifPresent(
              member ->
                  propose(
                      "removing a member beyond the wanted size",
                      Kind.REMOVE_NODE,
                      member,
                      new byte[0],
                      (_, _) -> {}));
    }
    // A learner that is not listed is the operator's, and stays a learner.
    List<Member> learners =
        members.stream()
            .filter(m -> m.learner() && peers.indexOf(m) >= 0 && !unwanted.contains(m))
            .toList();
    if (learners.isEmpty()) {
      catchUpIndex = 0;
    } else {
      var _ = parts.raft().matchIndexes().thenAccept(at -> parts.run(() -> promote(learners, at)));
    }
  }

  private boolean isReplica(Member member) {
    return member.learner() && parts.connections().isReplica(member.id());
  }

  private void transferLeadership(Member successor) {
    changing = true;
    var _ =
        parts
            .raft()
            .transferLeadership(successor.id())
            .whenComplete((_, _) -> parts.run(() -> changing = false));
  }

  private boolean keepsQuorumWithout(Member leaving, List<Member> members) {
    List<Member> voters =
        members.stream().filter(member -> !member.learner() && !member.equals(leaving)).toList();
    Predicate<Member> counts = parts.canServe(leaving) ? parts::canServe : parts::isConnected;
    return voters.stream().filter(counts).count() > voters.size() / 2;
  }

  private void promote(List<Member> learners, Map<Long, Long> matchIndexes) {
    if (!mayChange()) {
      return;
    }
    long now = parts.nanoClock().getAsLong();
    if (catchUpIndex == 0 || now - catchUpSinceNanos > electionNanos) {
      catchUpIndex = parts.raft().view().committed();
      catchUpSinceNanos = now;
    }
    for (Member learner : learners) {
      if (learner.started()
          && parts.connections().isPlainLearner(learner.id())
          && parts.canServe(learner)
          && matchIndexes.getOrDefault(learner.id(), 0L) >= catchUpIndex) {
        Member named = new Member(learner.id(), "", List.of(), List.of(), false);
        byte[] context = MemberJson.encodeContext(new MemberJson.Context(named, true));
        propose("promoting a learner", Kind.ADD_NODE, learner, context, (_, _) -> {});
        return;
      }
    }
  }

  private void propose(
      String step, Kind kind, Member member, byte[] context, PeerCalls.ResponseCallback answer) {
    LOG.atInfo()
        .addKeyValue("member-id", MemberIds.hex(member.id()))
        .addKeyValue("peer-urls", member.peerUrls())
        .log("auto-join: " + step);
    changing = true;
    var _ =
        parts
            .proposer()
            .proposeConfChange(
                request -> ConfChange.single(kind, member.id(), request, Bytes.wrap(context)),
                result -> parts.run(() -> finish(step, result, answer)));
  }

  private void finish(String step, ApplyResult result, PeerCalls.ResponseCallback answer) {
    changing = false;
    if (result instanceof ApplyResult.Refused(var error)) {
      LOG.atWarn().addKeyValue("error", error.text()).log("auto-join: " + step + " failed");
      refuse(answer, error.text());
    } else {
      answer.done(200, new byte[0]);
    }
  }
}
