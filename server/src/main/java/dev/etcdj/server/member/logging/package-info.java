/// Log lines in etcd's shape, and where they go.
///
/// [dev.etcdj.server.member.logging.ProcessLog] sets the logging library up by code: reading a file
/// of settings would cost every start a tenth of a second.
@NullMarked
package dev.etcdj.server.member.logging;

import org.jspecify.annotations.NullMarked;
