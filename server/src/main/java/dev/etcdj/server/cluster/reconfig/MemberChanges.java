package dev.etcdj.server.cluster.reconfig;

import dev.etcdj.core.consensus.propose.Proposal;
import dev.etcdj.core.consensus.propose.ProposalCallback;
import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.read.CommittedWait;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.confchange.ConfChange.Kind;
import dev.etcdj.raft.log.Bytes;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Proposes changes of the members, if the majority survives them. What comes of a proposal is an
/// [ApplyResult.Members], or why apply has refused it (CLUS-70). Any thread; nothing blocks.
public final class MemberChanges {
  /// A learner may vote once it has nine tenths of the leader's log.
  private static final double READY_SHARE = 0.9;

  private static final Logger LOG = LoggerFactory.getLogger(MemberChanges.class);
  private final QuorumGuard guard;
  private final Succession succession;
  private final Proposer proposer;
  private final RaftHandle raft;
  private final CommittedWait committed;
  private final PromotionForwarder forwarder;
  private final Consumer<ApplyResult> promotions;
  private final InstantSource wallClock;
  private final int maxLearners;

  /// @param promotions told what came of each promotion that this member has decided
  /// @param wallClock part of the ids of new members (CLUS-2)
  /// @param maxLearners the limit for the learners that are added through this member (CLUS-72)
  public MemberChanges(
      QuorumGuard guard,
      Succession succession,
      Proposer proposer,
      CommittedWait committed,
      PromotionForwarder forwarder,
      Consumer<ApplyResult> promotions,
      InstantSource wallClock,
      int maxLearners) {
    this.guard = guard;
    this.succession = succession;
    this.proposer = proposer;
    this.raft = committed.raft();
    this.committed = committed;
    this.forwarder = forwarder;
    this.promotions = promotions;
    this.wallClock = wallClock;
    this.maxLearners = maxLearners;
  }

  /// Adds a member that has yet to start.
  ///
  /// @param urls sorted
  /// @throws EtcdException when that might cost the majority
  public Proposal add(List<String> urls, boolean learner, ProposalCallback callback) {
    require(guard.refusalToAdd(learner));
    return add(urls, learner, guard.connections().learnerLimit(maxLearners), callback);
  }

  /// Adds a learner that its caller starts as a replica, without the checks of [#add].
  public Proposal addReplica(List<String> urls, ProposalCallback callback) {
    return add(urls, true, Integer.MAX_VALUE, callback);
  }

  private Proposal add(List<String> urls, boolean learner, int limit, ProposalCallback callback) {
    long id = MemberIds.member(urls, Long.toString(wallClock.instant().getEpochSecond()));
    return propose(
        learner ? Kind.ADD_LEARNER_NODE : Kind.ADD_NODE,
        id,
        MemberJson.encodeAddition(new Member(id, "", urls, List.of(), learner), limit),
        callback);
  }

  /// Removes a member for good; when it leads, another does first.
  ///
  /// @throws EtcdException when that might cost the majority
  public void remove(long id, ProposalCallback callback) {
    require(guard.refusalToRemove(id));
    succession.settle(
        id,
        () -> {
          // Another change may have been made while leadership moved.
          RpcError refusal = guard.refusalToRemove(id);
          if (refusal == null) {
            var _ = propose(Kind.REMOVE_NODE, id, new byte[0], callback);
          } else {
            callback.onProposalResult(new ApplyResult.Refused(refusal.exception()));
          }
        });
  }

  /// Tells the others that a member is somewhere else.
  ///
  /// @param urls sorted
  public Proposal update(long id, List<String> urls, ProposalCallback callback) {
    return propose(
        Kind.UPDATE_NODE,
        id,
        MemberJson.encode(new Member(id, "", urls, List.of(), false)),
        callback);
  }

  /// Has a learner vote from now on. Only the leader knows whether it is ready, so another member
  /// asks that one (CLUS-100, CLUS-101).
  ///
  /// @param token of the caller, whom the leader asks for again; null without one
  public void promote(long id, @Nullable String token, ProposalCallback callback) {
    if (!raft.view().isLeader()) {
      forwarder.forward(id, token, callback);
      return;
    }
    ProposalCallback counted =
        result -> {
          promotions.accept(result);
          callback.onProposalResult(result);
        };
    committed.await(
        () ->
            raft.matchIndexes()
                .thenAccept(
                    matches -> {
                      if (matches.isEmpty()) {
                        forwarder.forward(id, token, callback);
                      } else {
                        promote(id, matches, counted);
                      }
                    }),
        late -> counted.onProposalResult(new ApplyResult.Refused(late)));
  }

  private void promote(long id, Map<Long, Long> matches, ProposalCallback callback) {
    RpcError refusal = isReady(id, matches);
    if (refusal == null) {
      refusal = guard.refusalToPromote();
    }
    if (refusal != null) {
      callback.onProposalResult(new ApplyResult.Refused(refusal.exception()));
      return;
    }
    Member named = new Member(id, "", List.of(), List.of(), false);
    var _ =
        propose(
            Kind.ADD_NODE,
            id,
            MemberJson.encodeContext(new MemberJson.Context(named, true)),
            callback);
  }

  private @Nullable RpcError isReady(long id, Map<Long, Long> matches) {
    Long match = matches.get(id);
    if (match == null) {
      return RpcError.MEMBER_NOT_FOUND;
    }
    long own = matches.getOrDefault(guard.membership().self(), 0L);
    return match < READY_SHARE * own || !guard.connections().canServe(id)
        ? RpcError.LEARNER_NOT_READY
        : null;
  }

  private Proposal propose(Kind kind, long id, byte[] context, ProposalCallback callback) {
    return proposer.proposeConfChange(
        request -> ConfChange.single(kind, id, request, Bytes.wrap(context)),
        result -> {
          if (!(result instanceof ApplyResult.Refused)) {
            logApplied(kind, id);
          }
          callback.onProposalResult(result);
        });
  }

  private void logApplied(Kind kind, long id) {
    String name =
        switch (kind) {
          case ADD_NODE -> "ConfChangeAddNode";
          case ADD_LEARNER_NODE -> "ConfChangeAddLearnerNode";
          case UPDATE_NODE -> "ConfChangeUpdateNode";
          case REMOVE_NODE -> "ConfChangeRemoveNode";
        };
    LOG.atInfo()
        .addKeyValue("local-member-id", MemberIds.hex(guard.membership().self()))
        .addKeyValue("raft-conf-change", name)
        .addKeyValue("raft-conf-change-node-id", MemberIds.hex(id))
        .log("applied a configuration change through raft");
  }

  private static void require(@Nullable RpcError refusal) {
    if (refusal != null) {
      throw refusal.exception();
    }
  }
}
