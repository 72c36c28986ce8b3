package dev.etcdj.raft.message;

import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.raft.log.Snapshot;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Everything that is stepped into a node or comes out of its `Ready`. Fields have the names of the
/// Raft paper; the numbers on the wire are those of RAFT-170. Node id 0 stands for no node.
public sealed interface Message {
  /// Target of [StorageAppend] (RAFT-20).
  long LOCAL_APPEND_THREAD = -1L;

  /// Target of [StorageApply] (RAFT-20).
  long LOCAL_APPLY_THREAD = -2L;

  /// Sender's node id.
  long from();

  /// Receiver's node id.
  long to();

  /// Sender's term; 0 on local and forwarded messages (RAFT-61).
  long term();

  /// Messages that travel between members.
  sealed interface Remote extends Message {}

  /// Messages that never leave the member (RAFT-24).
  sealed interface Local extends Message {}

  /// Messages whose effect depends on the role of the node that steps them.
  sealed interface RoleDependent extends Message {}

  /// What only the leader of its term sends.
  sealed interface FromLeader extends Remote, RoleDependent {}

  /// Answers to another member; dropped when they come from a node that is no member (RAFT-24).
  sealed interface Response extends Remote, RoleDependent {}

  /// Entries to append, from a client or forwarded by a follower.
  record Propose(long from, long to, long term, List<Entry> entries)
      implements Remote, RoleDependent {}

  /// MsgApp: entries that follow the entry (`prevTerm`, `prevIndex`).
  record Append(
      long from,
      long to,
      long term,
      long prevTerm,
      long prevIndex,
      List<Entry> entries,
      long commit)
      implements FromLeader {}

  /// MsgApp without entries: `commit` is committed, for a log that matches up to the entry
  /// (`prevTerm`, `prevIndex`). The receiver answers only if its log does not match. etcd's members
  /// always answer it.
  record CommitIndex(long from, long to, long term, long prevTerm, long prevIndex, long commit)
      implements FromLeader {}

  /// MsgAppResp: `index` is the last index known to match, or the rejected prevIndex; then
  /// `rejectHint` and `hintTerm` say where to probe next (RAFT-51).
  record AppendResponse(
      long from, long to, long term, long index, boolean reject, long rejectHint, long hintTerm)
      implements Response {}

  /// MsgVote. `context` is `CampaignTransfer` for a leadership transfer, else empty.
  record Vote(long from, long to, long term, long lastTerm, long lastIndex, Bytes context)
      implements Remote {}

  /// MsgVoteResp.
  record VoteResponse(long from, long to, long term, boolean reject) implements Response {}

  /// MsgPreVote.
  record PreVote(long from, long to, long term, long lastTerm, long lastIndex, Bytes context)
      implements Remote {}

  /// MsgPreVoteResp.
  record PreVoteResponse(long from, long to, long term, boolean reject) implements Response {}

  /// MsgSnap.
  record InstallSnapshot(long from, long to, long term, Snapshot snapshot) implements FromLeader {}

  /// MsgHeartbeat. `context` is opaque and comes back in the response.
  ///
  /// @param sentNanos the leader's time, if it asks for a promise (ADR 36); otherwise 0
  record Heartbeat(long from, long to, long term, long commit, Bytes context, long sentNanos)
      implements FromLeader {
    /// A heartbeat that asks for no promise.
    public Heartbeat(long from, long to, long term, long commit, Bytes context) {
      this(from, to, term, commit, context, 0);
    }
  }

  /// MsgHeartbeatResp.
  ///
  /// @param sentNanos copied from the heartbeat; 0 without a promise
  /// @param promiseNanos for how long after the heartbeat's arrival the sender elects nobody
  record HeartbeatResponse(
      long from, long to, long term, Bytes context, long sentNanos, long promiseNanos)
      implements Response {
    /// A response that promises nothing.
    public HeartbeatResponse(long from, long to, long term, Bytes context) {
      this(from, to, term, context, 0, 0);
    }
  }

  /// MsgTransferLeader: `from` is the transferee.
  record TransferLeader(long from, long to, long term) implements Remote, RoleDependent {}

  /// MsgTimeoutNow: campaign at once, because the leader hands over (thesis §3.10).
  record TimeoutNow(long from, long to, long term) implements Remote, RoleDependent {}

  /// MsgReadIndex: `context` names the request and comes back with the answer.
  ///
  /// @param ackTerm the term of `from` after the read began (ADR 35); 0 if it is not stated
  record ReadIndex(long from, long to, long term, Bytes context, long ackTerm)
      implements Remote, RoleDependent {
    /// A request that is no acknowledgement.
    public ReadIndex(long from, long to, long term, Bytes context) {
      this(from, to, term, context, 0);
    }
  }

  /// MsgReadIndexResp. `confirmation` serves only metrics.
  record ReadIndexResponse(
      long from, long to, long term, long index, Bytes context, ReadConfirmation confirmation)
      implements Response {
    /// The response to a read that a quorum has confirmed.
    public ReadIndexResponse(long from, long to, long term, long index, Bytes context) {
      this(from, to, term, index, context, ReadConfirmation.QUORUM);
    }
  }

  /// MsgForgetLeader: a follower behaves as if the leader were unknown until it hears it again
  /// (RAFT-49).
  record ForgetLeader(long from, long to, long term) implements Remote, RoleDependent {}

  /// MsgHup: start a campaign.
  record Hup(long from, long to, long term) implements Local {}

  /// MsgBeat: send heartbeats now.
  record Beat(long from, long to, long term) implements Local, RoleDependent {}

  /// MsgCheckQuorum: step down unless a quorum was active (RAFT-43).
  record CheckQuorum(long from, long to, long term) implements Local, RoleDependent {}

  /// MsgUnreachable: the last message to `from` was not delivered.
  record Unreachable(long from, long to, long term) implements Local, RoleDependent {}

  /// MsgSnapStatus: whether the snapshot reached `from`.
  record SnapshotStatus(long from, long to, long term, boolean reject)
      implements Local, RoleDependent {}

  /// MsgStorageAppend: make `entries`, `snapshot` and `hardState` durable, then deliver
  /// `responses` (to peers, or to this node when `to` is its own id). Without responses it need
  /// not be synced (RAFT-21).
  record StorageAppend(
      long from,
      long to,
      long term,
      List<Entry> entries,
      @Nullable HardState hardState,
      @Nullable Snapshot snapshot,
      List<Message> responses)
      implements Local {
    /// The same work without responses to deliver.
    public StorageAppend withoutResponses() {
      return responses.isEmpty()
          ? this
          : new StorageAppend(from, to, term, entries, hardState, snapshot, List.of());
    }
  }

  /// MsgStorageAppendResp: everything up to (`index`, `logTerm`) is durable; `snapshot` too when
  /// present (RAFT-22). Index 0: no entries are attested.
  record StorageAppendResponse(
      long from, long to, long term, long index, long logTerm, @Nullable Snapshot snapshot)
      implements Local {}

  /// MsgStorageApply: committed entries to apply, then deliver `responses`.
  record StorageApply(long from, long to, long term, List<Entry> entries, List<Message> responses)
      implements Local {}

  /// MsgStorageApplyResp: `entries` are applied.
  record StorageApplyResponse(long from, long to, long term, List<Entry> entries)
      implements Local {}
}
