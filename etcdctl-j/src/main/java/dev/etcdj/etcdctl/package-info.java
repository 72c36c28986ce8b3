/// The command line client, which prints what etcdctl 3.7 prints and ends as it does.
///
/// Read in this order: `Etcdctl`, `CommandTree` (which command is meant), `flags` (what was given),
/// `Session` (the environment, the client, the printer), a class of `command`, then its form in
/// `output`. `text` holds the notations that scripts depend on, and `inspect` reads
/// the members for the commands that have packages of their own, such as `top` and `doctor`.
///
/// One thread runs a command; interactive watches print from threads of their own, `watch-printer`.
/// A command ends with its exit code or by throwing `Failure`, which is an answer to its user and
/// goes no further than `Etcdctl`.
@NullMarked
package dev.etcdj.etcdctl;

import org.jspecify.annotations.NullMarked;
