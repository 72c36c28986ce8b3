/// How much memory each part of a member may take.
///
/// Read in this order: [dev.etcdj.server.cluster.memory.ProcessMemory] (what the process may have),
/// [dev.etcdj.server.cluster.memory.MemoryShare] (the named shares),
/// [dev.etcdj.server.cluster.memory.MemoryBudget] (their sizes in this process).
/// [dev.etcdj.server.cluster.memory.ByteCount] holds a part to its share.
@NullMarked
package dev.etcdj.server.cluster.memory;

import org.jspecify.annotations.NullMarked;
