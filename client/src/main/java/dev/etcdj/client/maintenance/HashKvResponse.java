package dev.etcdj.client.maintenance;

import dev.etcdj.client.transport.ResponseHeader;

/// A hash over the history of keys.
///
/// @param hash unsigned 32 bits
/// @param compactRevision the revision of the last compaction, or -1 if there has been none
/// @param hashRevision the highest revision that the hash covers
/// Source: etcdserverpb.HashKVResponse.
public record HashKvResponse(
    ResponseHeader header, long hash, long compactRevision, long hashRevision) {}
