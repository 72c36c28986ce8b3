/// Runs Raft with the other members, and everything else that members do together.
///
/// To follow a write, read `admission` (is there capacity?), `propose` (makes the entry),
/// `raftnode` (the Raft loop) and `peer` (the peer protocol). The package `read` serves
/// linearizable reads, and `memory` divides the member's memory.
///
/// The other packages each hold one task: `lease` (expiry and renewal), `reconfig` (membership
/// changes), `join` (entering a cluster), `version` (the cluster version), `corruption` (comparing
/// stores) and `compactor` (automatic compaction).
///
/// | thread | does |
/// |---|---|
/// | rpc-* | admits calls, and submits proposals and reads |
/// | raft-loop | owns the Raft state, and feeds the WAL, the peers and the apply loop |
/// | peer event loop | sends and receives peer messages |
/// | timers | runs timeouts and periodic tasks |
@NullMarked
package dev.etcdj.server.cluster;

import org.jspecify.annotations.NullMarked;
