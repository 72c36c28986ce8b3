/// How much memory each part of a member may take.
///
/// Read in this order: [dev.etcdj.server.memory.ProcessMemory] (what the process may have),
/// [dev.etcdj.server.memory.MemoryShare] (the named shares), [dev.etcdj.server.memory.MemoryBudget]
/// (their sizes in this process). [dev.etcdj.server.memory.ByteCount] holds a part to its share.
@NullMarked
package dev.etcdj.server.memory;

import org.jspecify.annotations.NullMarked;
