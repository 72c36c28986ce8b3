/// Writes log lines in etcd's formats to the configured outputs.
///
/// Read in this order: [ProcessLog], [JsonLineEncoder] and `ConsoleLineEncoder` (the formats),
/// [SamplingFilter] (limits repeated lines), `FileRotation`. Logback is configured in code, because
/// reading a configuration file would add 0.1 s to every start.
///
/// Any thread may log.
@NullMarked
package dev.etcdj.server.observability.logging;

import org.jspecify.annotations.NullMarked;
