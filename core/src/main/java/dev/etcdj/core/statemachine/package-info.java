/// Holds the replicated state and applies committed log entries to it.
///
/// Read in this order: `state` (keys, leases, members, alarms and users), `apply` (the apply loop),
/// `wire` (the encoding of entries and responses), `auth` (permission checks), `space` (the quota,
/// and checks of disk space and memory).
///
/// Only `apply-loop` changes the state, and other threads read it. Every member must get the same
/// result from an entry, so applying it uses no clock, randomness or network.
@NullMarked
package dev.etcdj.core.statemachine;

import org.jspecify.annotations.NullMarked;
