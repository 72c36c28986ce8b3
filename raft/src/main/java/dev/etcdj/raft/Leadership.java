package dev.etcdj.raft;

import dev.etcdj.raft.RawNode.Dropped;
import dev.etcdj.raft.RawNode.Outcome;
import dev.etcdj.raft.check.RaftInvariantViolation;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.confchange.ConfChange.Transition;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.RaftLog;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.raft.message.Message;
import dev.etcdj.raft.tracker.Progress;
import dev.etcdj.raft.tracker.ProgressState;
import dev.etcdj.raft.tracker.ProgressTracker;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// What a node does while it leads. One object serves one term, so that no state of an earlier
/// term can be used in a later one.
///
/// A step only notes that appends or heartbeats are due. [#flush] forms them when the owner asks
/// for a Ready, so that everything proposed and acknowledged since the last Ready shares one append
/// per follower.
///
/// Invariants: the last entry of the log is of this term; `pendingConfIndex` ≤ lastIndex; a leader
/// does not transfer the leadership to itself.
final class Leadership {
  private static final Outcome MALFORMED = new Dropped("malformed configuration change");

  /// The full appends of entries from the disk that may be in flight to one follower.
  private static final int LOADED_APPENDS = 8;

  private final Raft raft;
  private final RaftConfig config;
  private final RaftLog log;
  private final long id;
  private final long term;
  private final ProgressTracker tracker;
  private final LeaderLease lease;
  private final LeaderReads reads;

  /// No configuration change may be proposed until this index is applied (RAFT-90).
  private long pendingConfIndex;

  /// Index of the last configuration change that was proposed in this term, 0 for none.
  private long proposedConfIndex;

  /// Payload bytes proposed and not applied; an estimate that starts at 0 with each term.
  private long uncommittedBytes;

  /// Who is to become leader (thesis §3.10), 0 when no transfer is under way.
  private long transferee;

  // What the next flush or Ready must form.
  private boolean selfAckDue;
  private boolean appendsDue;
  private boolean heartbeatDue;
  private boolean timeoutNowDue;

  Leadership(Raft raft) {
    this.raft = raft;
    this.config = raft.config;
    this.log = raft.log;
    this.id = raft.id;
    this.term = raft.term();
    this.tracker =
        new ProgressTracker(
            config.limits().maxInflightMessages(), config.limits().maxInflightBytes());
    this.lease = new LeaderLease(raft, tracker);
    this.reads = new LeaderReads(raft, tracker, lease);
  }

  /// Starts the term: the leader knows nothing of the other logs, and appends an empty entry of the
  /// new term so that earlier entries can be committed (thesis §3.6.2, §6.4; RAFT-46).
  void begin() {
    tracker.follow(raft.members(), log.lastIndex() + 1);
    for (Progress each : tracker.all()) {
      each.recentlyActive(each.id() == id);
      if (each.id() == id) {
        each.transitionToReplicate();
      }
    }
    // Any entry of the log may be a configuration change that is not applied. Reading the log to
    // find out would take too long, so the leader assumes that the last one is.
    pendingConfIndex = log.lastIndex();
    lease.suspendThrough(pendingConfIndex);
    append(EntryType.NORMAL, Bytes.EMPTY);
  }

  ProgressTracker tracker() {
    return tracker;
  }

  LeaderLease lease() {
    return lease;
  }

  long transferee() {
    return transferee;
  }

  // The step function of a leader.

  Outcome step(Message.RoleDependent message) {
    switch (message) {
      case Message.Propose proposal -> {
        return propose(proposal.entries());
      }
      case Message.AppendResponse response -> {
        Progress from = tracker.get(response.from());
        if (from != null) {
          appendAnswered(from, response);
        }
      }
      case Message.HeartbeatResponse response -> {
        Progress from = tracker.get(response.from());
        if (from != null) {
          heartbeatAnswered(from, response);
        }
      }
      case Message.Beat _ -> heartbeatDue = true;
      case Message.CheckQuorum _ -> {
        if (!tracker.checkQuorumActive(id)) {
          raft.trace("stepped down to follower since quorum is not active");
          raft.transitionToFollower(term, 0);
        }
      }
      case Message.ReadIndex request -> heartbeatDue |= reads.request(request);
      case Message.TransferLeader request -> transferTo(request.from());
      case Message.Unreachable report -> {
        Progress of = tracker.get(report.from());
        if (of != null && of.state() == ProgressState.REPLICATE) {
          of.transitionToProbe();
        }
      }
      case Message.SnapshotStatus report -> snapshotReported(report);
      // A term has one leader, so no other one sends these in this term.
      case Message.FromLeader _ -> {}
      // Answers to what this node asked before it led.
      case Message.VoteResponse _, Message.PreVoteResponse _, Message.ReadIndexResponse _ -> {}
      // Only a follower acts on these.
      case Message.TimeoutNow _, Message.ForgetLeader _ -> {}
    }
    return Raft.ACCEPTED;
  }

  // Proposals.

  /// One normal entry: the path of every write.
  Outcome propose(Bytes data) {
    if (refusesProposals() || exceedsUncommitted(data.length())) {
      return Raft.PROPOSAL_DROPPED;
    }
    append(EntryType.NORMAL, data);
    return Raft.ACCEPTED;
  }

  private Outcome propose(List<Entry> proposed) {
    if (proposed.isEmpty() || refusesProposals()) {
      return Raft.PROPOSAL_DROPPED;
    }
    List<Entry> admitted = new ArrayList<>(proposed.size());
    long pending = pendingConfIndex;
    long payload = 0;
    for (Entry entry : proposed) {
      Entry kept = entry;
      if (entry.type() != EntryType.NORMAL) {
        ConfChange change = decode(entry);
        if (change == null) {
          return MALFORMED;
        }
        if (isRefused(change, pending)) {
          // The proposal is accepted, but its entry has no effect (RAFT-90).
          kept = new Entry(0, 0, EntryType.NORMAL, Bytes.EMPTY);
        } else {
          pending = log.lastIndex() + admitted.size() + 1;
        }
      }
      admitted.add(kept);
      payload += kept.data().length();
    }
    if (exceedsUncommitted(payload)) {
      return Raft.PROPOSAL_DROPPED;
    }
    if (pending != pendingConfIndex) {
      proposedConfIndex = pending;
      lease.suspendThrough(pending);
    }
    pendingConfIndex = pending;
    for (Entry entry : admitted) {
      append(entry.type(), entry.data());
    }
    return Raft.ACCEPTED;
  }

  private boolean refusesProposals() {
    return transferee != 0 || tracker.get(id) == null;
  }

  /// The limit refuses no proposal when nothing is uncommitted, because a large one could never be
  /// made otherwise. It refuses no empty one, because a new leader and the end of a joint
  /// configuration need it (RAFT-60).
  private boolean exceedsUncommitted(long payload) {
    return config.limits().maxUncommittedSize() > 0
        && uncommittedBytes > 0
        && payload > 0
        && uncommittedBytes + payload > config.limits().maxUncommittedSize();
  }

  private @Nullable ConfChange decode(Entry entry) {
    if (entry.type() == EntryType.CONF_CHANGE_V2 && entry.data().isEmpty()) {
      return new ConfChange(entry.type(), Transition.AUTO, List.of(), 0, Bytes.EMPTY);
    }
    try {
      return config.environment().confChangeCodec().decode(entry);
    } catch (IllegalArgumentException malformed) {
      return null;
    }
  }

  /// Only one change may be pending, and a joint configuration must be left before the next change
  /// (RAFT-90).
  private boolean isRefused(ConfChange change, long pending) {
    boolean leaves = change.leavesJoint();
    return pending > log.applied() || leaves != raft.members().isJoint();
  }

  /// Whether a change proposed now would have an effect.
  boolean takesConfChange() {
    return pendingConfIndex <= log.applied() && !raft.members().isJoint();
  }

  boolean hasUncommittedConfChange() {
    return proposedConfIndex > log.committed();
  }

  private void append(EntryType type, Bytes data) {
    uncommittedBytes += data.length();
    log.append(new Entry(term, log.lastIndex() + 1, type, data));
    selfAckDue = true;
    appendsDue = true;
  }

  void reduceUncommitted(List<Entry> applied) {
    if (uncommittedBytes == 0) {
      return;
    }
    long payload = 0;
    for (int i = 0; i < applied.size(); i++) {
      payload += applied.get(i).data().length();
    }
    // Entries of earlier terms were not counted here, so the difference may be below 0.
    uncommittedBytes = Math.max(0, uncommittedBytes - payload);
  }

  // Replication.

  private void appendAnswered(Progress from, Message.AppendResponse response) {
    from.recentlyActive(true);
    if (response.reject()) {
      appendRejected(from, response);
      return;
    }
    if (response.index() > log.lastIndex() && raft.members().isLearner(from.id())) {
      // The voters were rolled back and the learner was not. It must not stop the leader.
      return;
    }
    boolean advanced = from.acknowledge(response.index());
    if (!advanced && !(from.match() == response.index() && from.state() == ProgressState.PROBE)) {
      return;
    }
    switch (from.state()) {
      case PROBE -> from.transitionToReplicate();
      case SNAPSHOT -> {
        if (from.match() + 1 >= log.firstIndex()) {
          from.transitionToReplicate();
        }
      }
      case REPLICATE -> from.inflights().freeThrough(response.index());
    }
    appendsDue = true;
    if (maybeCommit()) {
      releaseEarlyReads();
    }
    timeoutNowDue |= from.id() == transferee && from.match() == log.lastIndex();
  }

  private void appendRejected(Progress from, Message.AppendResponse response) {
    long probe = response.rejectHint();
    if (response.hintTerm() > 0) {
      probe = log.lastIndexWithTermUpTo(Math.min(probe, log.lastIndex()), response.hintTerm());
    }
    if (from.reject(response.index(), probe)) {
      if (from.state() == ProgressState.REPLICATE) {
        from.transitionToProbe();
      }
      appendDueTo(from);
    }
  }

  private boolean maybeCommit() {
    long quorum = tracker.committed();
    // An entry of an earlier term may still be replaced, even if a majority holds it (thesis
    // §3.6.2).
    if (quorum <= log.committed() || !log.matches(quorum, term)) {
      return false;
    }
    log.commitTo(quorum);
    return true;
  }

  private void appendDueTo(Progress to) {
    to.emptyAppendDue(true);
    appendsDue = true;
  }

  /// The leader's acknowledgement to itself (RAFT-13), to be delivered when the log is durable. One
  /// serves all entries that were appended since the last call; null when there are none.
  Message.@Nullable AppendResponse takeSelfAck() {
    if (!selfAckDue) {
      return null;
    }
    selfAckDue = false;
    return new Message.AppendResponse(id, id, term, log.lastIndex(), false, 0, 0);
  }

  /// Forms the heartbeats and appends that have become due.
  void flush() {
    if (heartbeatDue) {
      heartbeatDue = false;
      sendHeartbeats();
    }
    if (appendsDue) {
      appendsDue = false;
      for (int i = 0; i < tracker.size(); i++) {
        Progress to = tracker.at(i);
        if (to.id() != id) {
          sendAppends(to);
        }
      }
    }
    // The target could commit its own removal and exit before the last voter knows of the commit.
    if (timeoutNowDue && !(raft.hasTwoVoters() && hasUncommittedConfChange())) {
      // The message can start an election at any later time, even if the transfer is aborted.
      lease.revoke();
      // After the appends, so that the target campaigns with the newest commit index.
      timeoutNowDue = false;
      raft.outbox.send(new Message.TimeoutNow(id, transferee, term));
    }
  }

  private void sendAppends(Progress to) {
    boolean sent = false;
    while (!to.isPaused() && sendAppend(to, false)) {
      sent = true;
    }
    boolean emptyDue = to.emptyAppendDue();
    to.emptyAppendDue(false);
    if (sent || to.isPaused()) {
      return;
    }
    boolean commitDue = to.canRaiseCommit(log.committed());
    boolean wantsAnswer =
        !config.options().unansweredCommits() || to.state() != ProgressState.REPLICATE;
    if (emptyDue || (commitDue && wantsAnswer)) {
      sendAppend(to, true);
    } else if (commitDue) {
      sendCommitIndex(to);
    }
  }

  /// The leader needs no answer to this: the member acknowledges the entries by itself once they
  /// are durable, and if the message is lost, the next heartbeat carries the commit index.
  private void sendCommitIndex(Progress to) {
    long prev = to.next() - 1;
    long prevTerm = log.term(prev);
    if (prevTerm == RaftLog.NO_TERM) {
      // The entries are compacted, and the snapshot that the member needs cannot be sent yet.
      return;
    }
    raft.outbox.send(new Message.CommitIndex(id, to.id(), term, prevTerm, prev, log.committed()));
    to.sentCommit(log.committed());
  }

  /// Sends one append, or a snapshot if the entries for it are gone.
  ///
  /// @return whether anything was sent
  private boolean sendAppend(Progress to, boolean evenIfEmpty) {
    long prev = to.next() - 1;
    long prevTerm = log.term(prev);
    if (prevTerm == RaftLog.NO_TERM) {
      return sendSnapshot(to);
    }
    List<Entry> entries = List.of();
    if (to.state() == ProgressState.PROBE || mayAddEntries(to)) {
      List<Entry> found = log.entries(to.next(), config.limits().maxSizePerMessage());
      if (found == null) {
        return sendSnapshot(to);
      }
      entries = found;
    }
    if (entries.isEmpty() && !evenIfEmpty) {
      return false;
    }
    raft.outbox.send(
        new Message.Append(id, to.id(), term, prevTerm, prev, entries, log.committed()));
    to.sentEntries(entries.size(), payloadBytes(entries));
    to.sentCommit(log.committed());
    return true;
  }

  /// Entries from the disk have a smaller window. They are read faster than a follower takes them,
  /// and would wait on the heap.
  private boolean mayAddEntries(Progress to) {
    return !to.inflights().isFull()
        && (log.isInMemory(to.next())
            || to.inflights().bytes() / LOADED_APPENDS <= config.limits().maxSizePerMessage());
  }

  void entriesLoaded() {
    appendsDue = true;
  }

  /// See [RawNode#firstUnsent].
  long firstUnsent() {
    long first = Long.MAX_VALUE;
    for (int i = 0; i < tracker.size(); i++) {
      Progress to = tracker.at(i);
      if (to.id() != id && to.state() == ProgressState.REPLICATE && log.isInMemory(to.next())) {
        first = Math.min(first, to.next());
      }
    }
    return first;
  }

  private long payloadBytes(List<Entry> entries) {
    if (config.limits().maxInflightBytes() == 0) {
      return 0;
    }
    long bytes = 0;
    for (int i = 0; i < entries.size(); i++) {
      bytes += entries.get(i).data().length();
    }
    return bytes;
  }

  private boolean sendSnapshot(Progress to) {
    if (!to.recentlyActive()) {
      return false;
    }
    Snapshot snapshot = log.snapshot();
    if (snapshot == null) {
      return false;
    }
    if (snapshot.isEmpty()) {
      throw new RaftInvariantViolation("the log is compacted and there is no snapshot");
    }
    raft.trace("sent snapshot at index %d to %x", snapshot.index(), to.id());
    to.transitionToSnapshot(snapshot.index());
    raft.outbox.send(new Message.InstallSnapshot(id, to.id(), term, snapshot));
    return true;
  }

  private void snapshotReported(Message.SnapshotStatus report) {
    Progress of = tracker.get(report.from());
    if (of == null || of.state() != ProgressState.SNAPSHOT) {
      return;
    }
    if (report.reject()) {
      of.transitionToProbeWithoutSnapshot();
    } else {
      of.transitionToProbe();
    }
    of.pause();
  }

  // Heartbeats and reads.

  private void sendHeartbeats() {
    Bytes context = reads.heartbeatContext();
    long sentNanos = lease.heartbeatNanos();
    for (int i = 0; i < tracker.size(); i++) {
      Progress to = tracker.at(i);
      if (to.id() != id) {
        // Above its match index a follower may hold entries that differ from the leader's.
        long commit = Math.min(to.match(), log.committed());
        raft.outbox.send(new Message.Heartbeat(id, to.id(), term, commit, context, sentNanos));
        to.sentCommit(commit);
      }
    }
  }

  private void heartbeatAnswered(Progress from, Message.HeartbeatResponse response) {
    from.recentlyActive(true);
    from.unpause();
    if (from.match() < log.lastIndex() || from.state() == ProgressState.PROBE) {
      appendDueTo(from);
    }
    lease.heartbeatAnswered(response);
    reads.heartbeatAnswered(response);
  }

  private void releaseEarlyReads() {
    heartbeatDue |= reads.releaseEarlyReads();
  }

  // Leadership transfer (thesis §3.10).

  private void transferTo(long target) {
    Progress to = tracker.get(target);
    if (to == null || raft.members().isLearner(target) || target == transferee) {
      return;
    }
    abortTransfer();
    if (target == id) {
      return;
    }
    raft.timer.restart();
    transferee = target;
    if (to.match() == log.lastIndex()) {
      timeoutNowDue = true;
    } else {
      appendDueTo(to);
    }
  }

  void abortTransfer() {
    transferee = 0;
    timeoutNowDue = false;
  }

  // Configuration.

  /// The configuration has changed, so the members that acknowledged an entry may be a quorum now
  /// (RAFT-98).
  void membersChanged() {
    tracker.follow(raft.members(), Math.max(log.lastIndex(), 1));
    if (tracker.get(id) == null || raft.members().isLearner(id)) {
      if (config.options().stepDownOnRemoval()) {
        raft.transitionToFollower(term, 0);
      }
      return;
    }
    if (maybeCommit()) {
      releaseEarlyReads();
    }
    appendsDue = true;
    if (transferee != 0 && !raft.members().isVoter(transferee)) {
      abortTransfer();
    }
  }

  /// Proposes to leave a joint configuration that is to be left automatically, once no
  /// configuration change is pending (RAFT-95). If the proposal is dropped, it is made again when
  /// the next entry is applied.
  void leaveJointIfDue() {
    if (raft.members().autoLeave() && log.applied() >= pendingConfIndex) {
      raft.propose(EntryType.CONF_CHANGE_V2, Bytes.EMPTY);
    }
  }

  void checkInvariants() {
    tracker.checkInvariants();
    if (raft.term() != term || log.term(log.lastIndex()) != term) {
      throw new RaftInvariantViolation(
          "leader of term %d whose last entry is of another term".formatted(term));
    }
    if (pendingConfIndex > log.lastIndex() || uncommittedBytes < 0 || transferee == id) {
      throw new RaftInvariantViolation(
          "leader: change pending at %d, last index %d, %d bytes uncommitted, transfer to %x"
              .formatted(pendingConfIndex, log.lastIndex(), uncommittedBytes, transferee));
    }
  }
}
