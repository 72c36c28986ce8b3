package dev.etcdj.server.member.replica;

import java.util.function.LongSupplier;

/// The running totals of a replica's periodic tasks. Any thread may read them.
///
/// @param diskTransfers leadership transfers because the disk was slow or full
/// @param priorityTransfers leadership transfers to a member with a higher priority
public record TaskCounters(
    LongSupplier effectsCompared,
    LongSupplier effectsDifferent,
    LongSupplier diskTransfers,
    LongSupplier priorityTransfers,
    LongSupplier leasesExpired) {}
