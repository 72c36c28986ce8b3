/// Serves the Maintenance service: status, alarms, hashes, defragmentation, snapshots, leadership
/// transfers and downgrades.
///
/// Start with [MaintenanceOperations]. [StatusReporter] also serves the HTTP probes. Hashes run on
/// the threads `hash-kv`, a few at a time, which may block on the store.
@NullMarked
package dev.etcdj.server.api.service.maintenance;

import org.jspecify.annotations.NullMarked;
