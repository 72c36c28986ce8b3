/// Tells the members about each other's capacity, because each member applies every write.
///
/// [IndexShares] asks how much memory the voters have for the key index. [ClusterWatchBacklog]
/// reports how far this member's watchers are behind. Both are thread-safe and never block.
@NullMarked
package dev.etcdj.server.cluster.capacity;

import org.jspecify.annotations.NullMarked;
