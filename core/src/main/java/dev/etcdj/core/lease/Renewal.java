package dev.etcdj.core.lease;

/// A guarantee that a lease lives for `ttlSeconds` after `sinceNanos`.
///
/// @param ttlSeconds the granted TTL, which is positive
/// @param sinceNanos a time on this member's clock that is not later than the renewal
public record Renewal(long ttlSeconds, long sinceNanos) {}
