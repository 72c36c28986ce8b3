package dev.etcdj.server.member;

import dev.etcdj.raft.message.Message;
import dev.etcdj.server.cluster.peer.PeerEvents;
import dev.etcdj.server.durable.snapshot.SnapshotSource;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Joins the peer transport with the raft loop and the snapshots.
record PeerLink(RunningMember member) implements PeerEvents {
  @Override
  public int received(List<Message> messages) {
    return member.replica().receive(messages);
  }

  @Override
  public void unreachable(long id) {
    member.replica().raft().reportUnreachable(id);
  }

  @Override
  public void gone(long id) {
    member.replica().raft().reportGone(id);
  }

  @Override
  public void snapshotSent(long id, boolean failed) {
    member.replica().raft().reportSnapshot(id, failed);
  }

  @Override
  public void receiveSnapshot(long index, InputStream contents) throws IOException {
    member.receiveSnapshot(index, contents);
  }

  @Override
  public CompletableFuture<SnapshotSource> openSnapshot() {
    return member.openSnapshot();
  }

  @Override
  public void removedFromCluster() {
    member.removed();
  }
}
