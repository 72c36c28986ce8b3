package dev.etcdj.server.autojoin;

import dev.etcdj.server.durable.joinfiles.AutoJoinFiles;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// What auto-join uses outside the member.
///
/// @param blocking runs work that may wait for the disk or the object store
/// @param advice gets all advice that is logged, on the timers' thread
public record JoinContext(
    AutoJoinFiles files,
    WantedSize size,
    JoinBackup backup,
    Executor blocking,
    Consumer<Advice> advice) {}
