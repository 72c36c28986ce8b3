/// Takes requests into the Raft log, to the other members, and to their commit.
///
/// To follow a write, read `propose` (makes the entry), `raftnode` (the Raft loop) and `peer` (the
/// peer protocol). The package `read` serves linearizable reads.
///
/// | thread | does |
/// |---|---|
/// | rpc-* | submits proposals and reads |
/// | raft-loop | owns the Raft state, and feeds the WAL, the peers and the apply loop |
/// | peer event loop | sends and receives peer messages |
/// | timers | runs timeouts |
@NullMarked
package dev.etcdj.server.consensus;

import org.jspecify.annotations.NullMarked;
