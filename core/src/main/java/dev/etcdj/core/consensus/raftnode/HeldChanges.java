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

/// Changes of the members that came to the leader before the one ahead of them is applied. Raft
/// would make empty entries of them (RAFT-90), and whoever proposed one would wait in vain.
///
/// One that meets an uncommitted change is refused instead (CLUS-62). Whoever judged that the
/// majority survives it cannot have known of the other, and both together may cost the majority.
@OwnedBy("raft-loop")
final class HeldChanges {
  /// Most that are held; further ones are refused.
  static final int MOST = 64;

  private final RawNode node;
  private final Queue<Input.FromClient> held = new ArrayDeque<>();

  HeldChanges(RawNode node) {
    this.node = node;
  }

  /// Keeps `input` if it is a change that comes too soon.
  ///
  /// @return false when it is to be proposed now
  boolean hold(Input.FromClient input) {
    if (!comesTooSoon(input)) {
      return false;
    }
    if (held.size() < MOST && !node.hasUncommittedConfChange()) {
      held.add(input);
    } else {
      input.listener().dropped();
    }
    return true;
  }

  private boolean comesTooSoon(Input.FromClient input) {
    return switch (input) {
      case Input.Proposal _ -> false;
      case Input.ConfProposal _ -> !node.takesConfChange();
      case Input.Forwarded forwarded -> comesTooSoon(forwarded.message());
    };
  }

  /// Whether another member has sent on a change that must wait.
  boolean comesTooSoon(Message.Propose forwarded) {
    return !node.takesConfChange() && changesMembers(forwarded.entries());
  }

  private static boolean changesMembers(List<Entry> entries) {
    for (int i = 0; i < entries.size(); i++) {
      if (entries.get(i).type() != EntryType.NORMAL) {
        return true;
      }
    }
    return false;
  }

  /// The next one whose time has come, or null.
  Input.@Nullable FromClient next() {
    while (!held.isEmpty() && node.hasUncommittedConfChange()) {
      held.remove().listener().dropped();
    }
    return held.isEmpty() || !node.takesConfChange() ? null : held.remove();
  }

  /// Whether some wait until an entry is applied.
  boolean isWaiting() {
    return !held.isEmpty();
  }
}
