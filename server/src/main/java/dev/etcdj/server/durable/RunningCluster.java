package dev.etcdj.server.durable;

import dev.etcdj.core.membership.Member;
import dev.etcdj.raft.log.Snapshot;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.OptionalLong;

/// What a member that begins anew asks the others for. Blocks.
public interface RunningCluster {
  /// A copy of a running member's store.
  ///
  /// @param clusterId of that member
  /// @param metadata index and term of the last entry whose effects the copy holds
  record Copy(long clusterId, Snapshot metadata) {}

  /// Writes a copy of a store to `out`. It holds whatever was in the leader's log when it was asked
  /// for.
  ///
  /// @param peerUrls of members, asked in turn until one begins to answer
  /// @param clusterId 0 for any
  /// @throws StartException when none gives it
  /// @throws IOException when `out` fails
  Copy copyStore(List<String> peerUrls, long clusterId, OutputStream out)
      throws StartException, IOException;

  /// The term in which a member is now; empty when it does not answer, or is one of etcd's.
  OptionalLong term(Member member, long clusterId);

  /// Those of `members` that respond, and run a release that this server cannot work with.
  List<Member> tooOld(List<Member> members);
}
