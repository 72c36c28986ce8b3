/// Appends requests to the Raft log, and confirms linearizable reads.
///
/// To follow a write, read `propose` (builds the entry and waits for its result), then `raftnode`
/// (the Raft loop). The package `read` implements ReadIndex, and `peer` declares the interfaces to
/// the other members.
///
/// | thread | does |
/// |---|---|
/// | event loops | submit proposals and reads |
/// | raft-loop | owns the Raft state, and feeds the WAL, the peers and the apply loop |
/// | timers | runs timeouts |
@NullMarked
package dev.etcdj.core.consensus;

import org.jspecify.annotations.NullMarked;
