package dev.etcdj.server.api.service;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.cluster.raftnode.RaftHandle;
import dev.etcdj.server.membership.Membership;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// What every call must pass before its request is looked at (KV-20). Any thread.
final class Preconditions {
  private final Membership membership;
  private final RaftHandle raft;

  Preconditions(Membership membership, RaftHandle raft) {
    this.membership = membership;
    this.raft = raft;
  }

  /// Why the call is refused, or null.
  @Nullable EtcdException refusal(Operation<?> operation, Call call) {
    if (operation.learners() == LearnerPolicy.REFUSED && isLearner()) {
      return RpcError.NOT_SUPPORTED_FOR_LEARNER.exception();
    }
    byte[] version = call.clientApiVersion();
    if (version != null && !isUtf8(version)) {
      return RpcError.INVALID_CLIENT_API_VERSION.exception();
    }
    return call.requiresLeader() && !raft.view().hasLeader() ? CallErrors.noLeader() : null;
  }

  /// Whether this member is a learner.
  boolean isLearner() {
    return membership.isLearner();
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
