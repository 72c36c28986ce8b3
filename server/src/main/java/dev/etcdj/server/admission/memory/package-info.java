/// How much memory each part of a member may take.
///
/// Read in this order: [dev.etcdj.server.admission.memory.ProcessMemory] (what the process may
/// have), [dev.etcdj.server.admission.memory.MemoryShare] (the named shares),
/// [dev.etcdj.server.admission.memory.MemoryBudget] (their sizes in this process).
/// [dev.etcdj.server.admission.memory.ByteCount] holds a part to its share.
@NullMarked
package dev.etcdj.server.admission.memory;

import org.jspecify.annotations.NullMarked;
