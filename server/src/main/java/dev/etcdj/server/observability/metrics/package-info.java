/// Exports the member's metrics as Prometheus text, with etcd's names, types, labels and buckets.
///
/// Read in this order: [Metrics] (groups with one field for each metric), `Registry` (makes each
/// series a Micrometer meter), `PrometheusText` (prints the meters), [MeterPublisher] (shows them
/// in an application's registry).
///
/// Micrometer's Prometheus registry prints only the `jvm_*` metrics. It would rename etcd's gauges
/// that end in `_total` and its counters that do not. It also prints `1.0` for `1`, which breaks
/// scripts, and in `le` starts a new series in Prometheus 2.
///
/// Any thread may update a metric without a lock. Adding a series takes locks, in this order:
/// `MeterPublisher`, the `Vec`, `Registry`, the application's registry. The number of label values
/// that clients or peers choose is limited.
@NullMarked
package dev.etcdj.server.observability.metrics;

import org.jspecify.annotations.NullMarked;
