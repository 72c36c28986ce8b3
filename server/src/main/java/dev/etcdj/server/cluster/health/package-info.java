/// Decides whether this member can serve, and whether its clients are better off at another one.
///
/// Read in this order: [Fitness], [LocalFaults] (what is wrong with this member), [PeerFitness]
/// (what the others report), [MemberHealth] (the decision that the rest of the server uses).
///
/// The periodic check runs on `timers`, reports arrive on the peers' event loop, and any thread may
/// ask. `MemberHealth` takes its monitor before those of the other two, and holds none while it
/// sends a report or calls a listener.
@NullMarked
package dev.etcdj.server.cluster.health;

import org.jspecify.annotations.NullMarked;
