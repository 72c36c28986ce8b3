package dev.etcdj.core.pipeline;

import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/// The checks that every call must pass before its request is validated (KV-20). Thread-safe.
public final class Preconditions {
  private final Membership membership;
  private final RaftHandle raft;
  private final Proposer proposer;

  public Preconditions(Membership membership, RaftHandle raft, Proposer proposer) {
    this.membership = membership;
    this.raft = raft;
    this.proposer = proposer;
  }

  /// @throws EtcdException if the call is refused
  void check(Operation<?> operation, Call call) {
    if (operation.learnerPolicy() == LearnerPolicy.REFUSED && membership.isPlainLearner()) {
      throw RpcError.NOT_SUPPORTED_FOR_LEARNER.exception();
    }
    byte[] version = call.clientApiVersion();
    if (version != null && !isUtf8(version)) {
      throw RpcError.INVALID_CLIENT_API_VERSION.exception();
    }
    if (call.requiresLeader() && !hasLeaderFor(operation)) {
      throw CallErrors.noLeader();
    }
  }

  /// @throws EtcdException if this member is a learner that serves only serializable reads
  void checkLinearizable(Operation<?> operation) {
    if (operation.learnerPolicy() == LearnerPolicy.SERIALIZABLE_ONLY
        && membership.isPlainLearner()) {
      throw RpcError.NOT_SUPPORTED_FOR_LEARNER.exception();
    }
  }

  /// Whether this member counts as having a leader, for a call that requires one. A stream is also
  /// accepted if this member knew a leader within the last election timeout.
  ///
  /// When the leader's process exits, a follower forgets the leader at once, whereas an etcd
  /// follower remembers it for an election timeout. The leader's clients reconnect at that same
  /// moment, and etcd's Go client does not retry a watch that is refused with `ErrNoLeader`.
  private boolean hasLeaderFor(Operation<?> operation) {
    return raft.view().hasLeader()
        || (operation instanceof StreamOperation<?> && proposer.knewLeaderRecently());
  }

  private static boolean isUtf8(byte[] bytes) {
    for (byte b : bytes) {
      if (b < 0) {
        try {
          var _ = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes));
          return true;
        } catch (CharacterCodingException e) {
          return false;
        }
      }
    }
    return true;
  }
}
