package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.raft.log.ConfState;

/// Identifies the log entry up to which the store is durable, and holds the cluster configuration
/// as of that entry.
public record Checkpoint(long index, long term, ConfState confState) {}
