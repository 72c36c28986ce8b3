package dev.etcdj.raft;

import dev.etcdj.raft.RawNode.Accepted;
import dev.etcdj.raft.RawNode.Dropped;
import dev.etcdj.raft.RawNode.Outcome;
import dev.etcdj.raft.check.RaftInvariantViolation;
import dev.etcdj.raft.confchange.Changer;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.confchange.Configuration;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.raft.log.LogReader;
import dev.etcdj.raft.log.RaftLog;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.raft.message.Message;
import dev.etcdj.raft.trace.TraceSink;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The step function: one message in, changed state and messages out. Term, vote, role and
/// configuration are fields of this class and change here only. [Leadership] holds what only a
/// leader does and exists for one term, [FollowerLog] how a follower takes over its leader's log,
/// [Elections] how a node campaigns and votes.
///
/// Invariants: a leader has a [Leadership] and nobody else has; candidates of both kinds have an
/// open election and nobody else has; the term never goes back; the vote is given at most once in a
/// term.
final class Raft {
  static final Outcome ACCEPTED = new Accepted();
  static final Outcome PROPOSAL_DROPPED = new Dropped("raft proposal dropped");

  final RaftConfig config;
  final long id;
  final RaftLog log;
  final Outbox outbox = new Outbox();
  final ElectionTimer timer;
  final VotePromise promise;
  final CampaignDelay delay = new CampaignDelay(this);
  private final Elections elections;
  private final FollowerLog followerLog;

  /// Never goes back.
  private long term;

  /// Who got this node's vote in `term`, 0 when nobody did.
  private long vote;

  /// Who leads `term`, 0 when that is not known.
  private long leader;

  private Role role = Role.FOLLOWER;
  private Configuration members;

  /// While the application installs a snapshot: the configuration of the entries that it was given
  /// before and may still be applying. Null otherwise.
  private @Nullable Configuration membersBeforeSnapshot;

  private @Nullable Leadership leadership;

  Raft(RaftConfig config) {
    this.config = config;
    this.id = config.id();
    this.timer = new ElectionTimer(config);
    this.promise = new VotePromise(config.lease());
    log = new RaftLog(config.environment().log(), config.limits().maxApplyingBytes());
    elections = new Elections(this);
    followerLog = new FollowerLog(this);
    LogReader.InitialState initial = config.environment().log().initialState();
    members = Configuration.restore(initial.confState());
    HardState stored = initial.hardState();
    if (!stored.isEmpty()) {
      term = stored.term();
      vote = stored.vote();
      log.recover(stored.commit());
    }
    if (config.applied() > 0) {
      log.appliedTo(config.applied(), 0);
    }
    transitionToFollower(term, 0);
  }

  // State that others read.

  long term() {
    return term;
  }

  long leader() {
    return leader;
  }

  Role role() {
    return role;
  }

  Configuration members() {
    return members;
  }

  @Nullable Leadership leadership() {
    return leadership;
  }

  HardState hardState() {
    return new HardState(term, vote, log.committed());
  }

  long vote() {
    return vote;
  }

  // Time.

  /// Whether its promise keeps this node from campaigning. No lease rests on the promise of an only
  /// voter (see [LeaderLease#suspendThrough]), so a cluster of one restarts without a wait.
  boolean isBoundByPromise() {
    return promise.isActive() && !members.isOnlyVoter(id);
  }

  void tick() {
    timer.tick();
    promise.takeDue().forEach(this::step);
    if (leadership == null) {
      delay.tick();
      if (elections.isPromotable()) {
        if (!isBoundByPromise() && timer.electionDue()) {
          step(new Message.Hup(id, id, 0));
        }
      } else if (config.candidacy().forgetsSilentLeader() && timer.electionDue()) {
        forgetLeader();
      }
      return;
    }
    leadership.tracker().tick(id);
    if (timer.quorumCheckDue()) {
      leadership.abortTransfer();
      if (config.options().checkQuorum()) {
        step(new Message.CheckQuorum(id, id, 0));
      }
    }
    if (leadership != null && timer.heartbeatTick()) {
      step(new Message.Beat(id, id, 0));
    }
  }

  // Transitions. Each is the only way into its role.

  private void startTerm(long newTerm) {
    if (newTerm < term) {
      throw new RaftInvariantViolation("term goes back from %d to %d".formatted(term, newTerm));
    }
    if (newTerm > term) {
      term = newTerm;
      vote = 0;
    }
    leader = 0;
    leadership = null;
    elections.close();
    timer.redraw();
  }

  void transitionToFollower(long newTerm, long newLeader) {
    startTerm(newTerm);
    role = Role.FOLLOWER;
    leader = newLeader;
    trace("became follower at term %d", term);
  }

  void transitionToPreCandidate() {
    requireNotLeader("pre-candidate");
    // Term and vote stay, so that a node that was cut off does not depose the leader when it
    // comes back (thesis §9.6).
    role = Role.PRE_CANDIDATE;
    leader = 0;
    elections.open();
    trace("became pre-candidate at term %d", term);
  }

  void transitionToCandidate() {
    requireNotLeader("candidate");
    startTerm(term + 1);
    role = Role.CANDIDATE;
    vote = id;
    elections.open();
    trace("became candidate at term %d", term);
  }

  void transitionToLeader() {
    if (role != Role.CANDIDATE) {
      throw new RaftInvariantViolation("became leader from " + role);
    }
    startTerm(term);
    role = Role.LEADER;
    leader = id;
    delay.leaderKnown(id);
    leadership = new Leadership(this);
    leadership.begin();
    trace("became leader at term %d", term);
  }

  private void requireNotLeader(String what) {
    if (role == Role.LEADER) {
      throw new RaftInvariantViolation("leader became " + what);
    }
  }

  /// Gives the vote of this term; a second vote may only repeat the first.
  void voteFor(long candidate) {
    if (vote != 0 && vote != candidate) {
      throw new RaftInvariantViolation(
          "voted for %x and for %x at term %d".formatted(vote, candidate, term));
    }
    timer.restart();
    vote = candidate;
  }

  void trace(String format, Object... arguments) {
    TraceSink sink = config.environment().trace();
    if (!sink.equals(TraceSink.NONE)) {
      sink.event(id, term, Long.toHexString(id) + " " + format.formatted(arguments));
    }
  }

  // The step function.

  Outcome step(Message message) {
    if (message.term() >= term && promise.defers(message)) {
      return ACCEPTED;
    }
    if (message.term() != 0 && message.term() != term && !admitOtherTerm(message)) {
      return ACCEPTED;
    }
    switch (message) {
      case Message.Hup _ -> elections.start();
      case Message.StorageAppendResponse done -> storageAppended(done);
      case Message.StorageApplyResponse done -> {
        if (!done.entries().isEmpty()) {
          applied(done.entries());
        }
      }
      case Message.Vote request -> elections.answer(request);
      case Message.PreVote request -> elections.answer(request);
      // They leave a node and never enter one.
      case Message.StorageAppend _, Message.StorageApply _ -> {}
      case Message.RoleDependent other -> {
        return leadership == null ? stepFollower(other) : leadership.step(other);
      }
    }
    return ACCEPTED;
  }

  /// Deals with the term of a message that is of another term (RAFT-44, RAFT-45).
  ///
  /// @return whether the message itself is to be looked at
  private boolean admitOtherTerm(Message message) {
    if (message.term() < term) {
      answerLowerTerm(message);
      return false;
    }
    switch (message) {
      case Message.Vote request -> {
        if (elections.isProtectedByLease(request.context())) {
          return false;
        }
        transitionToFollower(request.term(), 0);
      }
      case Message.PreVote request -> {
        return !elections.isProtectedByLease(request.context());
      }
      case Message.PreVoteResponse response -> {
        // A grant carries the term that was asked about, which is not reached yet.
        if (response.reject()) {
          transitionToFollower(response.term(), 0);
        }
      }
      case Message.FromLeader sent -> transitionToFollower(sent.term(), sent.from());
      case Message.Response _,
          Message.Propose _,
          Message.ReadIndex _,
          Message.TransferLeader _,
          Message.TimeoutNow _,
          Message.ForgetLeader _,
          Message.Local _ ->
          transitionToFollower(message.term(), 0);
    }
    return true;
  }

  private void answerLowerTerm(Message message) {
    switch (message) {
      case Message.Append stale -> replyToStaleLeader(stale.from());
      case Message.CommitIndex stale -> replyToStaleLeader(stale.from());
      case Message.Heartbeat stale -> replyToStaleLeader(stale.from());
      case Message.PreVote stale ->
          outbox.sendWhenDurable(new Message.PreVoteResponse(id, stale.from(), term, true));
      case Message.StorageAppendResponse stale -> {
        // The entries may have been replaced since (RAFT-22). A snapshot is never replaced by
        // anything but a newer snapshot.
        if (stale.snapshot() != null) {
          snapshotApplied(stale.snapshot());
        }
      }
      case Message.InstallSnapshot _,
          Message.Response _,
          Message.Vote _,
          Message.Propose _,
          Message.ReadIndex _,
          Message.TransferLeader _,
          Message.TimeoutNow _,
          Message.ForgetLeader _,
          Message.Local _ -> {}
    }
  }

  /// Tells a leader of an earlier term the present one, so that it steps down. If nobody answered
  /// it, a node of a higher term that cannot win an election could never rejoin the cluster (thesis
  /// §4.2.3, §9.6).
  private void replyToStaleLeader(long stale) {
    if (config.options().checkQuorum() || config.options().preVote()) {
      outbox.sendWhenDurable(new Message.AppendResponse(id, stale, term, 0, false, 0, 0));
    }
  }

  // Followers and candidates.

  /// What a node does that does not lead. A candidate becomes a follower of the leader of its term,
  /// counts votes and drops requests; a follower forwards requests to the leader.
  private Outcome stepFollower(Message.RoleDependent message) {
    switch (message) {
      case Message.Propose proposal -> {
        return forward(proposal);
      }
      case Message.FromLeader sent -> {
        follow(sent.from());
        switch (sent) {
          case Message.Append append -> followerLog.append(append);
          case Message.CommitIndex commit -> followerLog.commit(commit);
          case Message.Heartbeat beat -> followerLog.heartbeat(beat);
          case Message.InstallSnapshot install -> followerLog.install(install);
        }
      }
      case Message.VoteResponse answer -> elections.count(answer);
      case Message.PreVoteResponse answer -> elections.count(answer);
      case Message.TimeoutNow _ -> {
        if (role == Role.FOLLOWER) {
          elections.start(Elections.Campaign.TRANSFER);
        }
      }
      case Message.TransferLeader request -> {
        if (leader != 0 && role == Role.FOLLOWER) {
          outbox.send(new Message.TransferLeader(request.from(), leader, term));
        }
      }
      case Message.ReadIndex request -> {
        if (leader != 0 && role == Role.FOLLOWER) {
          forward(request);
        }
      }
      case Message.ReadIndexResponse answer ->
          outbox.add(new ReadState(answer.index(), answer.context(), answer.confirmation()));
      case Message.ForgetLeader _ -> forgetLeader();
      // Only a leader acts on these; they may arrive after it stepped down.
      case Message.AppendResponse _,
          Message.HeartbeatResponse _,
          Message.Beat _,
          Message.CheckQuorum _,
          Message.Unreachable _,
          Message.SnapshotStatus _ -> {}
    }
    return ACCEPTED;
  }

  /// Sends a proposal to the leader, for this term only: whoever made it may propose it again once
  /// an entry of a later term is committed and it is not (RAFT-61).
  private Outcome forward(Message.Propose proposal) {
    if (leader == 0 || role != Role.FOLLOWER || config.options().disableProposalForwarding()) {
      return PROPOSAL_DROPPED;
    }
    long from = proposal.from() == 0 ? id : proposal.from();
    outbox.send(new Message.Propose(from, leader, term, proposal.entries()));
    return ACCEPTED;
  }

  /// Sends a read request to the leader. This node can state only its own term (ADR 35).
  private void forward(Message.ReadIndex request) {
    boolean own = request.from() == 0;
    long ackTerm = own && config.options().readRequestAcks() ? term : 0;
    outbox.send(
        new Message.ReadIndex(own ? id : request.from(), leader, 0, request.context(), ackTerm));
  }

  /// `from` leads this term: it sent what only a leader sends.
  private void follow(long from) {
    if (role != Role.FOLLOWER) {
      transitionToFollower(term, from);
    }
    timer.restart();
    leader = from;
    delay.leaderKnown(from);
  }

  void forgetLeader() {
    if (role == Role.FOLLOWER && leader != 0) {
      trace("forgetting leader %x at term %d", leader, term);
      leader = 0;
    }
  }

  // Answers of storage.

  private void storageAppended(Message.StorageAppendResponse done) {
    if (done.index() != 0) {
      log.stable(done.index(), done.logTerm());
    }
    if (done.snapshot() != null) {
      snapshotApplied(done.snapshot());
    }
  }

  private void snapshotApplied(Snapshot snapshot) {
    log.stableSnapshot(snapshot.index());
    membersBeforeSnapshot =
        log.unstableSnapshot() == null ? null : Configuration.restore(snapshot.confState());
    appliedTo(snapshot.index(), 0);
  }

  private void applied(List<Entry> entries) {
    appliedTo(entries.getLast().index(), RaftLog.encodedSize(entries));
    if (leadership != null) {
      leadership.reduceUncommitted(entries);
    }
  }

  /// The index may be below the applied one if a snapshot came in after the entries were given out.
  private void appliedTo(long index, long bytes) {
    log.appliedTo(Math.max(index, log.applied()), bytes);
    if (leadership != null) {
      leadership.leaveJointIfDue();
    }
  }

  // Configuration.

  /// Whether the log holds a committed configuration change after `index`. Entries that a start
  /// has left on disk count as one, until they are applied.
  boolean hasCommittedConfChangeAfter(long index) {
    long next = index + 1;
    long pageBytes = Math.max(1, config.limits().maxCommittedSizePerReady());
    while (next <= log.committed()) {
      if (!log.isInMemory(next)) {
        return true;
      }
      List<Entry> page = log.slice(next, log.committed() + 1, pageBytes);
      if (page == null) {
        throw new RaftInvariantViolation("entry " + next + " is compacted before it was applied");
      }
      for (Entry entry : page) {
        if (entry.type() != EntryType.NORMAL) {
          return true;
        }
      }
      next += page.size();
    }
    return false;
  }

  /// Whether a removal would leave a voter that is no majority of the present configuration.
  boolean hasTwoVoters() {
    return members.voters().size() == 2;
  }

  /// A snapshot with this configuration has replaced the log.
  void restoreMembers(Configuration incoming) {
    membersBeforeSnapshot = membersBeforeSnapshot == null ? members : membersBeforeSnapshot;
    members = incoming;
  }

  Configuration applyConfChange(ConfChange change) {
    if (membersBeforeSnapshot != null) {
      // The configuration of the snapshot holds this change already, and later ones.
      membersBeforeSnapshot = Changer.apply(membersBeforeSnapshot, change);
      return membersBeforeSnapshot;
    }
    members = Changer.apply(members, change);
    trace(
        "switched to configuration voters=%s%s%s",
        members.incoming(),
        members.outgoing().isEmpty() ? "" : "&&" + members.outgoing(),
        members.learners().isEmpty() ? "" : " learners=" + members.learners());
    if (leadership != null) {
      leadership.membersChanged();
    }
    return members;
  }

  // Proposals made here.

  Outcome propose(Bytes data) {
    return leadership == null
        ? forward(new Message.Propose(id, 0, 0, List.of(unstamped(EntryType.NORMAL, data))))
        : leadership.propose(data);
  }

  Outcome propose(EntryType type, Bytes... data) {
    List<Entry> entries = Arrays.stream(data).map(each -> unstamped(type, each)).toList();
    return step(new Message.Propose(id, 0, 0, entries));
  }

  /// The leader gives an entry its term and index.
  private static Entry unstamped(EntryType type, Bytes data) {
    return new Entry(0, 0, type, data);
  }

  /// Forms the messages that a leader has put off until now, so that many proposals and
  /// acknowledgements share one append per follower.
  void flush() {
    if (leadership != null) {
      leadership.flush();
    }
  }

  /// Stops the member unless the invariants of the log, the leadership and this class hold. Run
  /// after every call when assertions are on; always true.
  boolean checkInvariants() {
    log.checkInvariants();
    boolean leads = role == Role.LEADER;
    boolean campaigns = role == Role.CANDIDATE || role == Role.PRE_CANDIDATE;
    if (leads != (leadership != null) || campaigns != elections.isOpen()) {
      throw new RaftInvariantViolation(role + " with the wrong state of its role");
    }
    if ((leads && leader != id) || (campaigns && leader != 0)) {
      throw new RaftInvariantViolation(role + " with leader " + leader);
    }
    if (role == Role.CANDIDATE && vote != id) {
      throw new RaftInvariantViolation("candidate that voted for " + vote);
    }
    boolean installs = log.unstableSnapshot() != null;
    if (installs != (membersBeforeSnapshot != null)) {
      throw new RaftInvariantViolation("configuration before a snapshot kept at the wrong time");
    }
    if (leadership != null) {
      leadership.checkInvariants();
    }
    return true;
  }
}
