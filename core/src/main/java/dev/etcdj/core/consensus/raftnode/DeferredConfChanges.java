package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.message.Message;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// Defers the membership changes that reach the leader before the previous change has been applied.
/// Raft would replace such a change with an empty entry (RAFT-90), and the caller would wait until
/// it times out.
///
/// If the previous change has not even been committed, the new change is refused instead (CLUS-62).
/// Each change is checked before it is proposed, to ensure that the cluster keeps a quorum. That
/// check cannot have taken an uncommitted change into account, so the two changes together could
/// leave the cluster without a quorum.
@OwnedBy("raft-loop")
final class DeferredConfChanges {
  /// The maximum number of deferred changes. Further changes are refused.
  static final int MAX_DEFERRED = 64;

  private final RawNode node;
  private final Queue<Input.Proposed> deferred = new ArrayDeque<>();

  DeferredConfChanges(RawNode node) {
    this.node = node;
  }

  /// If `input` is a membership change that Raft cannot accept yet, defers it and returns true. The
  /// change is dropped instead if the previous change is uncommitted or too many changes are
  /// deferred.
  ///
  /// @return false if the caller should propose `input` immediately
  boolean deferOrDrop(Input.Proposed input) {
    if (!mustDefer(input)) {
      return false;
    }
    if (deferred.size() < MAX_DEFERRED && !node.hasUncommittedConfChange()) {
      deferred.add(input);
    } else {
      input.listener().dropped();
    }
    return true;
  }

  private boolean mustDefer(Input.Proposed input) {
    return switch (input) {
      case Input.Proposal _ -> false;
      case Input.ConfProposal _ -> !node.takesConfChange();
      case Input.Forwarded forwarded -> mustDefer(forwarded.message());
    };
  }

  /// Returns whether a proposal that a peer has forwarded contains a membership change that must
  /// wait until the previous change has been applied.
  boolean mustDefer(Message.Propose forwarded) {
    return !node.takesConfChange() && containsConfChange(forwarded.entries());
  }

  private static boolean containsConfChange(List<Entry> entries) {
    for (int i = 0; i < entries.size(); i++) {
      if (entries.get(i).type() != EntryType.NORMAL) {
        return true;
      }
    }
    return false;
  }

  /// Removes and returns the oldest deferred change if Raft can accept it now, and otherwise
  /// returns null. If the log has an uncommitted membership change, all deferred changes are
  /// dropped, because they were not checked against that change.
  Input.@Nullable Proposed poll() {
    while (!deferred.isEmpty() && node.hasUncommittedConfChange()) {
      deferred.remove().listener().dropped();
    }
    return deferred.isEmpty() || !node.takesConfChange() ? null : deferred.remove();
  }

  /// Returns whether any change is deferred until the previous change has been applied.
  boolean isWaiting() {
    return !deferred.isEmpty();
  }
}
