package dev.etcdj.core.statemachine.wire;

import dev.etcdj.core.statemachine.auth.AuthInfo;

/// What an entry says besides its command.
///
/// @param request number of the command's field in `InternalRaftRequest`; 0 when there is none
/// @param requestId chosen by the member that proposed it; 0 when there is none
/// @param who on whose behalf it was proposed
public record EntryHeader(int request, long requestId, AuthInfo who) {}
