/// Traces of requests for OpenTelemetry's collectors. A member that has this switched off loads
/// none of it.
///
/// Read in this order: [dev.etcdj.server.member.tracing.RequestTracing],
/// [dev.etcdj.server.member.tracing.CallSpan], [dev.etcdj.server.member.tracing.StageSpans].
@NullMarked
package dev.etcdj.server.member.tracing;

import org.jspecify.annotations.NullMarked;
