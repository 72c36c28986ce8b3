package dev.etcdj.server.raftnode;

import java.util.Optional;

/// What the log says when the leader changes, in the words for which etcd's logs are searched.
public final class LeaderNews {
  private LeaderNews() {}

  /// The line for a change from `before` to `now`; nothing when the leader is the same.
  public static Optional<String> of(RaftView before, RaftView now) {
    if (before.leader() == now.leader()) {
      return Optional.empty();
    }
    String what;
    if (!now.hasLeader()) {
      what = "lost leader " + hex(before.leader());
    } else if (!before.hasLeader()) {
      what = "elected leader " + hex(now.leader());
    } else {
      what = "changed leader from " + hex(before.leader()) + " to " + hex(now.leader());
    }
    return Optional.of("raft.node: " + hex(now.self()) + " " + what + " at term " + now.term());
  }

  private static String hex(long id) {
    return Long.toHexString(id);
  }
}
