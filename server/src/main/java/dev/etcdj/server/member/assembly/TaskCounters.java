package dev.etcdj.server.member.assembly;

import dev.etcdj.core.consensus.raftnode.TransferReason;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/// The figures of a core's periodic tasks. Any thread may read them.
///
/// @param transfers leadership transfers that this member has made, by reason
public record TaskCounters(
    LongSupplier effectsCompared,
    LongSupplier effectsDifferent,
    ToLongFunction<TransferReason.Kind> transfers,
    LongSupplier leasesExpired,
    LongSupplier replicaLagNanos) {}
