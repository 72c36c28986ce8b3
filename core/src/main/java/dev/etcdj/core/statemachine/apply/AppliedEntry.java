package dev.etcdj.core.statemachine.apply;

import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.raft.log.Bytes;

/// An applied entry, as it is passed to an [ApplyListener].
///
/// @param requestField the field number of the entry's request in `InternalRaftRequest`
/// @param data the encoded `InternalRaftRequest`
/// @param success false if the request was refused, or if it was executed but exceeded the storage
///     quota
public record AppliedEntry(int requestField, Bytes data, ApplyResult result, boolean success) {}
