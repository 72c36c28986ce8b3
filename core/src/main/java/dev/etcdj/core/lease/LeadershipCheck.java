package dev.etcdj.core.lease;

import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.consensus.read.LinearizableReads;
import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.proto.status.EtcdException;

/// Confirms that this member is still the leader (LEASE-52). Its Raft state can be stale: its disk
/// or process may have stalled, or the other members may have elected a new leader without it.
public final class LeadershipCheck {
  private final RaftHandle raft;
  private final LinearizableReads reads;

  public LeadershipCheck(RaftHandle raft, LinearizableReads reads) {
    this.raft = raft;
    this.reads = reads;
  }

  /// The current term.
  long term() {
    return raft.view().term();
  }

  /// Whether [#confirm] on a leader has to wait for a read-index round.
  boolean needsQuorum() {
    return raft.mayHaveSuccessor();
  }

  /// Runs one of the two callbacks. A leader first waits for a read-index round if [#needsQuorum]
  /// is true; otherwise the callback runs immediately.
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
              // The read index may have come from a later leader.
              RaftView current = raft.view();
              (current.isLeader() && current.term() == view.term() ? ifLeader : ifNotLeader).run();
            }

            @Override
            public void failed(EtcdException cause) {
              ifNotLeader.run();
            }

            /// The check must not wait for the apply loop: a leader that transfers leadership
            /// because its disk has stalled applies no entries.
            @Override
            public boolean readsStore() {
              return false;
            }
          });
    }
  }
}
