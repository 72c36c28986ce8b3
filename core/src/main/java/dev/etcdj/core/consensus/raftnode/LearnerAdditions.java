package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import java.util.List;

/// Finds the log entries that etcd or an older release of etcd-j must not replay (ADR 38).
///
/// An entry that adds a learner carries the learner limit to check when it is applied. etcd and
/// releases before 0.5.0 ignore that field and use their own `--max-learners`. They could therefore
/// refuse an addition that the other members have applied, or apply one that the others have
/// refused.
final class LearnerAdditions {
  /// The default of `--max-learners` in etcd and in every release of etcd-j.
  private static final int DEFAULT_LIMIT = 1;

  private static final RaftpbConfChangeCodec CODEC = new RaftpbConfChangeCodec();

  private LearnerAdditions() {}

  /// Returns the index of the last entry that adds a learner with a non-default limit, or 0.
  static long lastWithCustomLimit(List<Entry> entries) {
    for (int i = entries.size() - 1; i >= 0; i--) {
      if (hasCustomLimit(entries.get(i))) {
        return entries.get(i).index();
      }
    }
    return 0;
  }

  private static boolean hasCustomLimit(Entry entry) {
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
