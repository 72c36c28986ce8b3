package dev.etcdj.server.member;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.core.snapshot.SnapshotSource;
import dev.etcdj.raft.message.Message;
import dev.etcdj.server.durable.Fence;
import dev.etcdj.server.member.assembly.MemberCore;
import dev.etcdj.server.transport.peer.PeerEvents;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Passes the events of the peer transport to the core and to the snapshot transfers.
record PeerLink(MemberCore core, SnapshotTransfers snapshots) implements PeerEvents {
  @Override
  public int received(List<Message> messages) {
    return core.receive(messages);
  }

  @Override
  public void unreachable(long id) {
    core.raft().reportUnreachable(id);
  }

  @Override
  public void gone(long id) {
    core.raft().reportGone(id);
  }

  @Override
  public void snapshotSent(long id, boolean failed) {
    core.raft().reportSnapshot(id, failed);
  }

  @Override
  public void receiveSnapshot(long index, InputStream contents) throws IOException {
    StateMachine machine = core.machine();
    core.health().faults().snapshotBegan(index);
    try {
      // It could not be installed, and its file would take the space that the member waits for.
      var space = machine.space();
      if (space.isStuck()) {
        throw new IOException(space.shortage());
      }
      snapshots.receive(index, contents);
    } finally {
      core.health().faults().snapshotEnded();
    }
  }

  @Override
  public CompletableFuture<SnapshotSource> openSnapshot() {
    return snapshots.openForFollower();
  }

  @Override
  public CompletableFuture<SnapshotSource> openPackedSnapshot() {
    return snapshots.openPacked();
  }

  /// A learner that has never started cannot have taken over. Whoever responds at its URL is a
  /// stranger, such as a replica from before a restore that has given this member an old ID again.
  @Override
  public boolean believesRemovalBy(long id) {
    Member peer = core.machine().membership().member(id);
    return peer == null || !peer.learner() || peer.started();
  }

  @Override
  public void removedFromCluster() {
    core.fence().raise(Fence.Mark.REMOVED);
  }
}
