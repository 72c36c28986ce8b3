package dev.etcdj.core.lease;

import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.consensus.read.LinearizableReads;
import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.proto.status.EtcdException;

/// Makes sure that this member leads, not only that it did before its disk or process stalled
/// (LEASE-52), or before the others chose a successor of whom it has not heard.
public final class LeadershipCheck {
  private final RaftHandle raft;
  private final LinearizableReads reads;

  public LeadershipCheck(RaftHandle raft, LinearizableReads reads) {
    this.raft = raft;
    this.reads = reads;
  }

  /// The present term.
  long term() {
    return raft.view().term();
  }

  /// Whether [#confirm] on a leader has to wait for a read-index round.
  boolean needsQuorum() {
    return raft.mayHaveSuccessor();
  }

  /// Runs one of the two: at once while raft ticks steadily, else after a read-index round.
  void confirm(Runnable leads, Runnable doesNot) {
    RaftView view = raft.view();
    if (!view.isLeader()) {
      doesNot.run();
    } else if (!needsQuorum()) {
      leads.run();
    } else {
      reads.await(
          new ReadCallback() {
            @Override
            public void ready() {
              // The answer may be a later leader's.
              RaftView now = raft.view();
              (now.isLeader() && now.term() == view.term() ? leads : doesNot).run();
            }

            @Override
            public void failed(EtcdException why) {
              doesNot.run();
            }

            /// A leader that hands over because its disk stalls applies nothing.
            @Override
            public boolean readsStore() {
              return false;
            }
          });
    }
  }
}
