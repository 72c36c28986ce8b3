/// Appends requests to the Raft log, and confirms linearizable reads.
///
/// To follow a write, read the package `propose` (builds the entry and waits for its result), then
/// `raftnode` (the Raft loop). The package `read` implements ReadIndex, and `peer` declares the
/// interfaces to the other members.
///
/// | thread | does |
/// |---|---|
/// | event loops | submit the proposals and reads of clients |
/// | raft-loop | owns the Raft state, and passes work to the WAL, the peers and the apply loop |
/// | timers | times out proposals and reads |
///
/// `raft-loop` is a role: under light load another thread may run the Raft loop inline, but only
/// one thread runs it at a time. The package `agent` explains this.
@NullMarked
package dev.etcdj.core.consensus;

import org.jspecify.annotations.NullMarked;
