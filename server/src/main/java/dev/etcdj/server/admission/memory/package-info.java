/// How much memory each part of a member may take.
///
/// Read in this order: [dev.etcdj.server.admission.memory.ProcessMemory] (what the process may
/// have), [dev.etcdj.server.admission.memory.MemoryBudget] (the reserves),
/// [dev.etcdj.server.admission.memory.MemoryPool] (the rest, which all clients share).
@NullMarked
package dev.etcdj.server.admission.memory;

import org.jspecify.annotations.NullMarked;
