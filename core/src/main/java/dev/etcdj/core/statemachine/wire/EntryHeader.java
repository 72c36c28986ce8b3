package dev.etcdj.core.statemachine.wire;

import dev.etcdj.core.statemachine.auth.AuthInfo;

/// The metadata of the request in a Raft entry.
///
/// @param requestField the number of the command's field in `InternalRaftRequest`; 0 if there is
///     none
/// @param requestId the ID that the proposing member chose; 0 if there is none
/// @param principal the user on whose behalf the entry was proposed
public record EntryHeader(int requestField, long requestId, AuthInfo principal) {}
