package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import java.util.List;

/// Finds the log entries that etcd or an older release of etcd-j must not replay (ADR 38).
///
/// An entry that adds a learner carries the maximum number of learners, which each member checks
/// when it applies the entry. etcd, and etcd-j before 0.5.0, ignore that field and check their own
/// `--max-learners` instead. They could therefore refuse a learner that the other members have
/// added, or add a learner that the other members have refused.
final class LearnerAdditions {
  /// The default of `--max-learners` in etcd and in every release of etcd-j.
  private static final int DEFAULT_LIMIT = 1;

  private static final RaftpbConfChangeCodec CODEC = new RaftpbConfChangeCodec();

  private LearnerAdditions() {}

  /// Returns the index of the last entry that adds a learner and carries a maximum number of
  /// learners other than the default. Returns 0 if there is no such entry.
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
