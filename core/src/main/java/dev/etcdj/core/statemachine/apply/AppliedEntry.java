package dev.etcdj.core.statemachine.apply;

import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.raft.log.Bytes;

/// An entry that was executed, as an [ApplyListener] sees it.
///
/// @param request the number of its field in `InternalRaftRequest`
/// @param data the encoded `InternalRaftRequest`
/// @param success false if it was refused, or executed over the quota
public record AppliedEntry(int request, Bytes data, ApplyResult result, boolean success) {}
