package dev.etcdj.raft;

import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.RaftLog;
import dev.etcdj.raft.message.Message;
import dev.etcdj.raft.quorum.IdSet;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// How a node campaigns, and how it votes for others (thesis §3.4, §3.6.1, §9.6). Term, vote and
/// role are fields of [Raft], which alone changes them.
///
/// Invariant: there is a tally while the node is a candidate of either kind, and at no other time.
final class Elections {
  static final Bytes CAMPAIGN_TRANSFER =
      Bytes.wrap("CampaignTransfer".getBytes(StandardCharsets.US_ASCII));

  /// Why a node campaigns.
  enum Campaign {
    PRE_VOTE,
    ELECTION,
    TRANSFER
  }

  private final Raft raft;
  private final RaftConfig config;
  private final RaftLog log;
  private final long id;
  private @Nullable VoteTally tally;

  Elections(Raft raft) {
    this.raft = raft;
    this.config = raft.config;
    this.log = raft.log;
    this.id = raft.id;
  }

  /// The node became a candidate of either kind.
  void open() {
    tally = new VoteTally();
  }

  /// The node is no candidate any more.
  void close() {
    tally = null;
  }

  boolean isOpen() {
    return tally != null;
  }

  /// Whether this node may become leader.
  boolean isPromotable() {
    return raft.members().isVoter(id) && log.unstableSnapshot() == null;
  }

  /// The first phase of an election: a pre-vote if the node is configured so.
  void start() {
    start(config.options().preVote() ? Campaign.PRE_VOTE : Campaign.ELECTION);
  }

  /// Campaigns, unless that is not possible now (RAFT-32, RAFT-33).
  void start(Campaign campaign) {
    boolean promised = campaign != Campaign.TRANSFER && raft.isBoundByPromise();
    if (raft.role() == Role.LEADER || promised || !isPromotable() || hasUnappliedConfChange()) {
      raft.trace("cannot campaign at term %d", raft.term());
      return;
    }
    if (campaign != Campaign.TRANSFER && raft.delay.holdsBack()) {
      // It would otherwise refuse its vote for the sake of that leader.
      raft.forgetLeader();
      return;
    }
    campaign(campaign);
  }

  /// A committed configuration change that is not applied may take the vote from this node, or
  /// change which voters are a majority (RAFT-33).
  private boolean hasUnappliedConfChange() {
    return raft.hasCommittedConfChangeAfter(log.applied());
  }

  private void campaign(Campaign campaign) {
    boolean preVote = campaign == Campaign.PRE_VOTE;
    if (preVote) {
      raft.transitionToPreCandidate();
    } else {
      raft.transitionToCandidate();
    }
    long term = raft.term();
    Bytes context = campaign == Campaign.TRANSFER ? CAMPAIGN_TRANSFER : Bytes.EMPTY;
    long lastIndex = log.lastIndex();
    long lastTerm = log.lastTerm();
    IdSet voters = raft.members().voters();
    for (int i = 0; i < voters.size(); i++) {
      long to = voters.get(i);
      // The vote for itself counts once it is durable, as every other vote.
      if (to == id && preVote) {
        raft.outbox.sendWhenDurable(new Message.PreVoteResponse(id, id, term + 1, false));
      } else if (to == id) {
        raft.outbox.sendWhenDurable(new Message.VoteResponse(id, id, term, false));
      } else if (preVote) {
        raft.outbox.send(new Message.PreVote(id, to, term + 1, lastTerm, lastIndex, context));
      } else {
        // Nor is another asked before: a node that forgot that it stood in this term, and stood
        // again, could lead it twice, each time with other entries.
        raft.outbox.sendWhenDurable(new Message.Vote(id, to, term, lastTerm, lastIndex, context));
      }
    }
  }

  /// Whether a request with `context` is ignored because this node has heard its leader within the
  /// shortest election timeout (thesis §4.2.3, RAFT-41). A transfer is asked for by that leader.
  boolean isProtectedByLease(Bytes context) {
    return config.options().checkQuorum()
        && raft.leader() != 0
        && raft.timer.heardLately()
        && !context.equals(CAMPAIGN_TRANSFER);
  }

  void answer(Message.Vote request) {
    meetRival(Role.CANDIDATE, request.from(), request.lastTerm(), request.lastIndex());
    long vote = raft.vote();
    boolean mayVote = vote == request.from() || (vote == 0 && raft.leader() == 0);
    boolean grant = mayVote && log.isUpToDate(request.lastTerm(), request.lastIndex());
    if (grant) {
      raft.voteFor(request.from());
    }
    if (mayVote && !grant && config.options().runoff() && !config.options().preVote()) {
      // Each new term restarts this node's timer. A candidate with a shorter timeout and a shorter
      // log would otherwise keep it from ever campaigning.
      raft.timer.hasten();
    }
    long answerTerm = grant ? request.term() : raft.term();
    raft.outbox.sendWhenDurable(new Message.VoteResponse(id, request.from(), answerTerm, !grant));
  }

  void answer(Message.PreVote request) {
    meetRival(Role.PRE_CANDIDATE, request.from(), request.lastTerm(), request.lastIndex());
    long vote = raft.vote();
    boolean mayVote =
        vote == request.from() || (vote == 0 && raft.leader() == 0) || request.term() > raft.term();
    boolean grant = mayVote && log.isUpToDate(request.lastTerm(), request.lastIndex());
    long answerTerm = grant ? request.term() : raft.term();
    raft.outbox.sendWhenDurable(
        new Message.PreVoteResponse(id, request.from(), answerTerm, !grant));
  }

  /// Two that campaign at once may split the votes. The one with the more complete log, or else the
  /// higher id, tries again soon. The other waits for its timeout, so they do not meet again.
  private void meetRival(Role as, long rival, long lastTerm, long lastIndex) {
    if (!log.isUpToDate(lastTerm, lastIndex)) {
      raft.delay.refused(rival);
    }
    if (!config.options().runoff() || raft.role() != as) {
      return;
    }
    boolean sameLog = lastTerm == log.lastTerm() && lastIndex == log.lastIndex();
    if (sameLog ? id > rival : !log.isUpToDate(lastTerm, lastIndex)) {
      raft.timer.hasten();
    }
  }

  void count(Message.VoteResponse answer) {
    count(Role.CANDIDATE, answer.from(), !answer.reject());
  }

  void count(Message.PreVoteResponse answer) {
    count(Role.PRE_CANDIDATE, answer.from(), !answer.reject());
  }

  private void count(Role candidate, long from, boolean granted) {
    if (tally == null || raft.role() != candidate) {
      return;
    }
    tally.record(from, granted);
    switch (tally.result(raft.members().quorum())) {
      case PENDING -> {}
      case LOST -> raft.transitionToFollower(raft.term(), 0);
      case WON -> {
        if (candidate == Role.PRE_CANDIDATE) {
          campaign(Campaign.ELECTION);
        } else {
          raft.transitionToLeader();
        }
      }
    }
  }
}
