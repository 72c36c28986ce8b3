/// Sends traces of requests to an OpenTelemetry collector. A member without tracing loads none of
/// these classes.
///
/// Read in this order: [RequestTracing], `CallSpan` (the span of a call), `StageSpans` (the stages
/// of a write).
///
/// The threads that serve a call record its spans. A separate thread exports them in batches, and
/// spans are dropped if the collector is too slow.
@NullMarked
package dev.etcdj.server.observability.tracing;

import org.jspecify.annotations.NullMarked;
