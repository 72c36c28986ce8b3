/// Compacts the key history automatically, by age or by number of revisions.
///
/// [AutoCompactor] runs on the `timers` thread of every member. Only the leader proposes a
/// compaction.
@NullMarked
package dev.etcdj.server.cluster.compactor;

import org.jspecify.annotations.NullMarked;
