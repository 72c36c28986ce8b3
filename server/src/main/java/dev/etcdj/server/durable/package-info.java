/// What a member finds and leaves on disk: the data directory, the log and the store it starts
/// from, snapshot files.
///
/// Read in this order: [DataDir], [InitialCluster] (who the members of a new cluster are),
/// [MemberLog] (the log as raft continues it), then `Refetch` (a member that begins anew).
/// [Watermarks] are what it remembers of the others.
@NullMarked
package dev.etcdj.server.durable;

import org.jspecify.annotations.NullMarked;
