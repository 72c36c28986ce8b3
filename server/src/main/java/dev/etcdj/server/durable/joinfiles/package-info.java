/// Keeps the files of `--auto-join` in a data directory, which `etcdutl-j` reads and writes too.
///
/// Read in this order: [AutoJoinFiles] (the layout), [OperatorRequest], [Exclusion]. The room
/// `autojoin` decides what to do. The code runs on its caller's thread and blocks on the disk.
@NullMarked
package dev.etcdj.server.durable.joinfiles;

import org.jspecify.annotations.NullMarked;
