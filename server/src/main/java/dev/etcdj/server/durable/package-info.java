/// Opens and recovers a member's data directory: the WAL, the store and the snapshot files.
///
/// Read in this order: [DataDir] (the layout), [MemberStorage] (opens or creates the data),
/// [InitialCluster] (the members of a new cluster), [MemberLog] (recovers the Raft log from the
/// WAL), `Refetch` (replaces a member's data with a copy from another member), [Watermarks] (the
/// applied indexes of the other members), [Fence] (keeps a replaced or removed member out). The
/// package `snapshot` takes and installs snapshots.
///
/// Opening runs on the starting thread and blocks on the disk. The `watermarks` thread saves the
/// last two while the member runs. The room reaches other members only through interfaces.
@NullMarked
package dev.etcdj.server.durable;

import org.jspecify.annotations.NullMarked;
