package dev.etcdj.core.lease;

import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.consensus.read.LinearizableReads;
import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.proto.status.EtcdException;

/// Confirms that this member is still the leader (LEASE-52). The local Raft state alone can be out
/// of date: this member's disk or process may have stalled, or the other members may have elected a
/// new leader without its knowledge.
public final class LeadershipCheck {
  private final RaftHandle raft;
  private final LinearizableReads reads;

  public LeadershipCheck(RaftHandle raft, LinearizableReads reads) {
    this.raft = raft;
    this.reads = reads;
  }

  /// Returns this member's current Raft term.
  long term() {
    return raft.view().term();
  }

  /// Whether the other members may have elected a new leader. If so, [#confirm] must check this
  /// member's leadership with a quorum, by a ReadIndex request.
  boolean needsQuorum() {
    return raft.mayHaveSuccessor();
  }

  /// Runs `ifLeader` if this member is the leader, and `ifNotLeader` if it is not or if the check
  /// fails. On a leader for which [#needsQuorum] is true, the callback runs after a ReadIndex
  /// request has completed. Otherwise the callback runs immediately.
  void confirm(Runnable ifLeader, Runnable ifNotLeader) {
    RaftView view = raft.view();
    if (!view.isLeader()) {
      ifNotLeader.run();
    } else if (!needsQuorum()) {
      ifLeader.run();
    } else {
      reads.await(
          new ReadCallback() {
            @Override
            public void ready() {
              // A successful ReadIndex request is not proof enough: this member may have become a
              // follower meanwhile, and got the response from the new leader.
              RaftView current = raft.view();
              (current.isLeader() && current.term() == view.term() ? ifLeader : ifNotLeader).run();
            }

            @Override
            public void failed(EtcdException cause) {
              ifNotLeader.run();
            }

            /// Returns false, so that the leadership check does not wait for entries to be applied.
            /// A leader whose disk has stalled applies no entries, but must still renew leases
            /// while it transfers leadership.
            @Override
            public boolean readsStore() {
              return false;
            }
          });
    }
  }
}
