/// Holds the replicated state and applies committed log entries to it.
///
/// Read the subpackages in this order: `state` (keys, leases, members, alarms and users), `apply`
/// (the apply loop), `wire` (the encoding of entries and responses), `auth` (permission checks),
/// `space` (the storage quota, and checks of disk space and memory).
///
/// Only the apply loop changes the state, on one thread at a time; other threads only read. Every
/// member must get the same result from an entry, so the code that executes an entry uses no clock,
/// randomness or network.
@NullMarked
package dev.etcdj.core.statemachine;

import org.jspecify.annotations.NullMarked;
