package dev.etcdj.server.cluster.capacity;

import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.consensus.propose.Timers;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.membership.Membership;
import dev.etcdj.server.statemachine.space.IndexSpace;
import java.nio.ByteBuffer;

/// Asks the other voters how much memory they have for the key index, and tells [IndexSpace]. It
/// sends nothing while this member has plenty. Any thread; never blocks.
///
/// ```
/// request  = cluster ID, ID of the member that is asked     8 bytes each, big-endian
/// response = its share in bytes                             8 bytes, big-endian
/// ```
public final class IndexShares {
  public static final String PATH = "/members/index-share";
  static final long PERIOD_NANOS = 1_000_000_000L;

  private final IndexSpace index;
  private final Membership membership;
  private final PeerCalls peers;

  public IndexShares(IndexSpace index, Membership membership, PeerCalls peers) {
    this.index = index;
    this.membership = membership;
    this.peers = peers;
  }

  public void start(Timers timers) {
    askAll();
    var _ = timers.every(PERIOD_NANOS, this::askAll);
  }

  private void askAll() {
    if (!index.needsShares()) {
      return;
    }
    for (Member member : membership.members()) {
      if (!member.learner() && member.id() != membership.self()) {
        ask(member);
      }
    }
  }

  private void ask(Member member) {
    peers.post(
        member.peerUrls().getFirst(),
        PATH,
        ByteBuffer.allocate(2 * Long.BYTES)
            .putLong(membership.clusterId())
            .putLong(member.id())
            .array(),
        PERIOD_NANOS,
        (status, body) -> {
          if (status == 200 && body.length == Long.BYTES) {
            index.answered(member.id(), ByteBuffer.wrap(body).getLong());
          } else if (status == 404) {
            // It is etcd, or a release that raises NOSPACE as soon as its own share is full.
            index.answered(member.id(), Long.MAX_VALUE);
          } else {
            index.missed(member.id());
          }
        });
  }

  public void serve(byte[] request, PeerCalls.Answer answer) {
    ByteBuffer asked = ByteBuffer.wrap(request);
    if (request.length == 2 * Long.BYTES
        && asked.getLong() == membership.clusterId()
        && asked.getLong() == membership.self()) {
      answer.done(200, ByteBuffer.allocate(Long.BYTES).putLong(index.shareBytes()).array());
    } else {
      answer.done(400, new byte[0]);
    }
  }
}
