/// Keeps the latest slow requests in memory, and logs them with etcd's messages and fields.
///
/// Read in this order: [SlowLog], `SlowLines`, `TokenBucket`.
///
/// | thread | does | may block on |
/// |---|---|---|
/// | the event loops | describe slow requests and keep them | the lock of [SlowLog], a leaf |
/// | slow-log | writes the lines | the process's log |
@NullMarked
package dev.etcdj.server.observability.slowlog;

import org.jspecify.annotations.NullMarked;
