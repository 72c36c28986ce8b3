package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.raft.log.ConfState;

/// A log entry up to which the store is durable, and the configuration as of that entry.
public record Checkpoint(long index, long term, ConfState confState) {}
