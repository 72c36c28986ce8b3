/// Metrics and traces of a client's calls: [MicrometerObserver] and [OpenTelemetryObserver].
///
/// Both libraries are optional dependencies. No other package refers to this one or to them.
@NullMarked
package dev.etcdj.client.telemetry;

import org.jspecify.annotations.NullMarked;
