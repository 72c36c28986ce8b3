/// Exports the member's metrics as Prometheus text, with etcd's names, types, labels and buckets.
///
/// Read in this order: [Metrics] (groups with one field for each metric), `Registry` (prints them).
///
/// The package has its own registry because etcd has gauges that end in `_total` and counters that
/// do not, and client libraries rename both. The `jvm_*` metrics come from Micrometer.
///
/// Any thread may update a metric without a lock, and a scrape computes the sums. The number of
/// label values that clients or peers choose is limited.
@NullMarked
package dev.etcdj.server.observability.metrics;

import org.jspecify.annotations.NullMarked;
