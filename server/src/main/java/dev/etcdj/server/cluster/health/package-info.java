/// Judges whether this member can serve and lead, and whether another one is better off.
///
/// Read in this order: [LocalFaults] and [SlowSyncs] (what is wrong with this member),
/// [MemberState] and [PeerStates] (what members tell each other), [MemberHealth] (the verdict that
/// the rest of the server uses). [ReplicaLag] measures how far a replica is behind.
///
/// The periodic check runs on `timers`, responses arrive on the peers' event loop, and any thread
/// may ask. `MemberHealth` takes its monitor before that of `LocalFaults`, and holds neither while
/// it sends a query or calls a listener.
@NullMarked
package dev.etcdj.server.cluster.health;

import org.jspecify.annotations.NullMarked;
