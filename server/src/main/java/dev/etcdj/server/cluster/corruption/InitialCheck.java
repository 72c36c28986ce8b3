package dev.etcdj.server.cluster.corruption;

import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.mvcc.HashResult;
import dev.etcdj.mvcc.KvStore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Compares what a member has stored with the others before it serves anybody (MAINT-60..62).
public final class InitialCheck {
  private static final Logger LOG = LoggerFactory.getLogger(InitialCheck.class);

  private InitialCheck() {}

  /// Blocks until the others have answered, or not.
  ///
  /// @return what is wrong, or null. Members that do not answer, or cannot compare, are passed over
  public static @Nullable String run(long self, KvStore store, PeerHashes peers) {
    String id = MemberIds.hex(self);
    LOG.atInfo().addKeyValue("local-member-id", id).log("starting initial corruption check");
    HashResult own = store.hash(0);
    int different = 0;
    // A learner that is slow or differs must not keep a voter from starting. The leader finds it.
    for (PeerHashes.Answer answer : peers.at(own.hashRevision(), member -> !member.learner())) {
      different += isDifferent(id, own, answer) ? 1 : 0;
    }
    if (different > 0) {
      return id + " found data inconsistency with peers";
    }
    LOG.atInfo()
        .addKeyValue("local-member-id", id)
        .log("initial corruption checking passed; no corruption");
    return null;
  }

  private static boolean isDifferent(String id, HashResult own, PeerHashes.Answer answer) {
    HashResult other = answer.hash();
    var line =
        LOG.atWarn()
            .addKeyValue("local-member-id", id)
            .addKeyValue("local-member-revision", own.hashRevision())
            .addKeyValue("local-member-compact-revision", own.compactRevision())
            .addKeyValue("local-member-hash", Integer.toUnsignedLong(own.hash()))
            .addKeyValue("remote-peer-id", MemberIds.hex(answer.member().id()))
            .addKeyValue("remote-peer-endpoints", answer.member().peerUrls());
    if (other == null) {
      line.addKeyValue("error", answer.error()).log("failed to fetch hash from remote peer");
      return false;
    }
    if (other.hash() == own.hash()) {
      return false;
    }
    boolean comparable = other.compactRevision() == own.compactRevision();
    line.addKeyValue("remote-peer-revision", other.currentRevision())
        .addKeyValue("remote-peer-compact-revision", other.compactRevision())
        .addKeyValue("remote-peer-hash", Integer.toUnsignedLong(other.hash()))
        .log(
            comparable
                ? "found different hash values from remote peer"
                : "found different compact revision values from remote peer");
    return comparable;
  }
}
