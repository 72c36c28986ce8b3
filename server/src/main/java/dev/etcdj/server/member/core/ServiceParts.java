package dev.etcdj.server.member.core;

import dev.etcdj.server.api.pipeline.BigReads;
import dev.etcdj.server.api.pipeline.ServiceContext;
import dev.etcdj.server.api.pipeline.WatchTimes;
import dev.etcdj.server.cluster.reconfig.MemberChanges;
import dev.etcdj.server.durable.defrag.Defragmentation;
import dev.etcdj.server.durable.snapshot.SnapshotSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// The parts of the client services that need threads, ports or metrics, and that the owner of a
/// [MemberCore] therefore supplies.
///
/// @param snapshots opens a snapshot of the applied state for a backup
public record ServiceParts(
    ServiceContext.Limits limits,
    Defragmentation defragmentation,
    MemberChanges changes,
    BigReads.Limits bigReadLimits,
    Executor bigReadThreads,
    Supplier<CompletableFuture<SnapshotSource>> snapshots,
    WatchTimes watchTimes) {}
