package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import java.util.List;

/// Finds the entries that another program must not replay (ADR 38).
///
/// The addition of a learner carries the limit by which it is applied. etcd and releases before
/// 0.5.0 ignore that field and use their own `--max-learners`, so they could refuse an addition
/// that the others have made, or make one that the others have refused.
final class LearnerAdditions {
  /// The default of `--max-learners` in every program.
  private static final int DEFAULT_LIMIT = 1;

  private static final RaftpbConfChangeCodec CODEC = new RaftpbConfChangeCodec();

  private LearnerAdditions() {}

  /// Returns the index of the last of `entries` that carries another limit than the default, or 0.
  static long lastWithOwnLimit(List<Entry> entries) {
    for (int at = entries.size() - 1; at >= 0; at--) {
      if (hasOwnLimit(entries.get(at))) {
        return entries.get(at).index();
      }
    }
    return 0;
  }

  private static boolean hasOwnLimit(Entry entry) {
    if (entry.type() != EntryType.CONF_CHANGE) {
      return false;
    }
    ConfChange change = CODEC.decode(entry);
    if (change.changes().getFirst().kind() != ConfChange.Kind.ADD_LEARNER_NODE
        || change.context().isEmpty()) {
      return false;
    }
    MemberJson.Context context = MemberJson.decodeContext(change.context().unsafeArray());
    return context.maxLearners().orElse(DEFAULT_LIMIT) != DEFAULT_LIMIT;
  }
}
