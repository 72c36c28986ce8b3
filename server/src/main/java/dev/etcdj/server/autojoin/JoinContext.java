package dev.etcdj.server.autojoin;

import java.time.InstantSource;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// What auto-join uses outside the member.
///
/// @param blocking runs work that may wait for the disk or the object store
/// @param wallClock only gives a lower bound for the revision after a recovery
/// @param advice gets all advice that is logged, on the timers' thread
public record JoinContext(
    AutoJoinFiles files,
    WantedSize size,
    JoinBackup backup,
    Executor blocking,
    InstantSource wallClock,
    Consumer<Advice> advice) {}
