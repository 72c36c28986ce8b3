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

/// Defers membership changes that reach the leader before the previous change is applied. Raft
/// would replace them with empty entries (RAFT-90), and their callers would wait until they time
/// out.
///
/// If the previous change is not even committed, the new one is refused instead (CLUS-62). The
/// check that the new change preserves the quorum cannot have included the previous one, and the
/// two together may break the quorum.
@OwnedBy("raft-loop")
final class DeferredConfChanges {
  /// The maximum number of deferred changes. Further changes are refused.
  static final int MAX_DEFERRED = 64;

  private final RawNode node;
  private final Queue<Input.FromClient> deferred = new ArrayDeque<>();

  DeferredConfChanges(RawNode node) {
    this.node = node;
  }

  /// Defers or drops `input` if it is a membership change that Raft cannot accept yet.
  ///
  /// @return false if the caller should propose `input` immediately
  boolean deferOrDrop(Input.FromClient input) {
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

  private boolean mustDefer(Input.FromClient input) {
    return switch (input) {
      case Input.Proposal _ -> false;
      case Input.ConfProposal _ -> !node.takesConfChange();
      case Input.Forwarded forwarded -> mustDefer(forwarded.message());
    };
  }

  /// Returns whether a forwarded proposal contains a membership change that must wait.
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

  /// Removes and returns the next change that Raft can accept, or returns null. It drops all
  /// deferred changes if the log has an uncommitted change.
  Input.@Nullable FromClient poll() {
    while (!deferred.isEmpty() && node.hasUncommittedConfChange()) {
      deferred.remove().listener().dropped();
    }
    return deferred.isEmpty() || !node.takesConfChange() ? null : deferred.remove();
  }

  /// Returns whether any deferred change waits for an entry to be applied.
  boolean isWaiting() {
    return !deferred.isEmpty();
  }
}
