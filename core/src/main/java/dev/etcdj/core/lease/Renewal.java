package dev.etcdj.core.lease;

/// The result of a successful keepalive: the lease does not expire until at least `ttlSeconds`
/// after `sinceNanos`.
///
/// @param ttlSeconds the granted TTL, which is positive
/// @param sinceNanos a time on this member's monotonic clock, at or before the moment when the
///     leader renewed the lease
public record Renewal(long ttlSeconds, long sinceNanos) {}
