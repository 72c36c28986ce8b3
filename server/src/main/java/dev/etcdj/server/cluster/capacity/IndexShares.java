package dev.etcdj.server.cluster.capacity;

import dev.etcdj.server.consensus.peer.MemberCalls;
import dev.etcdj.server.consensus.peer.MemberCalls.Reply;
import dev.etcdj.server.consensus.peer.MemberCalls.Served;
import dev.etcdj.server.consensus.peer.MemberCalls.Unsupported;
import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.consensus.propose.Timers;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.membership.Membership;
import dev.etcdj.server.statemachine.space.IndexSpace;
import java.nio.ByteBuffer;
import java.util.List;

/// Asks the other voters how much memory they have for the key index, and tells [IndexSpace]. It
/// sends nothing while this member has plenty. Any thread; never blocks.
///
/// The query has no arguments. The response is the share in bytes, as a big-endian `long`.
public final class IndexShares {
  public static final String PATH = "/members/index-share";
  static final long PERIOD_NANOS = 1_000_000_000L;

  private final IndexSpace index;
  private final MemberCalls calls;

  public IndexShares(IndexSpace index, Membership membership, PeerCalls peers) {
    this.index = index;
    this.calls = new MemberCalls(membership, peers);
  }

  public void start(Timers timers) {
    askAll();
    var _ = timers.every(PERIOD_NANOS, this::askAll);
  }

  private void askAll() {
    if (!index.needsShares()) {
      return;
    }
    for (Member member : calls.otherVoters()) {
      calls.query(member, PATH, List.of(), PERIOD_NANOS, reply -> received(member.id(), reply));
    }
  }

  private void received(long id, Reply reply) {
    if (reply instanceof Served(ByteBuffer body) && body.remaining() == Long.BYTES) {
      index.answered(id, body.getLong());
    } else if (reply instanceof Unsupported) {
      // It is etcd, or a release that raises NOSPACE as soon as its own share is full.
      index.answered(id, Long.MAX_VALUE);
    } else {
      index.missed(id);
    }
  }

  public void serve(byte[] request, PeerCalls.Answer answer) {
    calls.serve(
        request,
        0,
        answer,
        _ -> ByteBuffer.allocate(Long.BYTES).putLong(index.shareBytes()).array());
  }
}
