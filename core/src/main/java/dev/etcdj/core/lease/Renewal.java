package dev.etcdj.core.lease;

/// The promise that a lease lives for `ttlSeconds` from `sinceNanos` on.
///
/// @param ttlSeconds the granted TTL, which is positive
/// @param sinceNanos a reading of this member's clock that is not later than the renewal
public record Renewal(long ttlSeconds, long sinceNanos) {}
