package dev.etcdj.server.backup.archive;

import dev.etcdj.server.durable.InitialCluster;

/// Marks a cluster as a copy in the upper half of its cluster ID.
///
/// Every member knows that ID, also one that joins later, and no file needs a new format for it.
/// A restore of the copy's data gives another ID, and so ends the mark.
public final class CopyIds {
  private static final long MARK = 0xc0b1ed00L;

  private CopyIds() {}

  /// The same members as a cluster that is a copy.
  public static InitialCluster mark(InitialCluster cluster) {
    long id = MARK << Integer.SIZE | cluster.clusterId() >>> Integer.SIZE;
    return new InitialCluster(cluster.self(), id, cluster.members());
  }

  public static boolean isCopy(long clusterId) {
    return clusterId >>> Integer.SIZE == MARK;
  }
}
