package dev.etcdj.client.lease;

import com.google.protobuf.ByteString;
import dev.etcdj.client.transport.ResponseHeader;
import java.util.List;

/// The remaining TTL of a lease.
///
/// @param ttlSeconds the remaining TTL; -1: the lease does not exist
/// @param grantedTtlSeconds the TTL that was granted
/// @param keys the attached keys, if requested
public record LeaseTimeToLiveResponse(
    ResponseHeader header,
    long id,
    long ttlSeconds,
    long grantedTtlSeconds,
    List<ByteString> keys) {}
