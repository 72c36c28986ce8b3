package dev.etcdj.client.lease;

import dev.etcdj.client.transport.ResponseHeader;

/// A new lease.
///
/// @param ttlSeconds the granted TTL, which may exceed the requested one (LEASE-13)
/// @param error always empty; a grant that fails produces an `EtcdException` instead
public record LeaseGrantResponse(ResponseHeader header, long id, long ttlSeconds, String error) {}
