/// etcdctl's commands, and the session in which every command runs.
///
/// Read in this order: `CtlCommand`, `Session` with its `Login` and `ConnectionFailures`, then a
/// command such as `PutCommand`. `TxnText` and `WatchText` read what `txn` and `watch` are given.
@NullMarked
package dev.etcdj.etcdctl.command;

import org.jspecify.annotations.NullMarked;
