/// The Java client: [Client] is the entry point, and [ClientConfig] holds its settings.
///
/// Read in this order: `Client`, then the package of an API (`kv`, `watch`, `lease`, `cluster`,
/// `maintenance`, `auth`, `concurrency`), then `transport` and `internal`, which all of them use.
/// `blocking` waits for their futures, and `telemetry` reports their calls.
///
/// | thread          | owns                            | receives          | may block on |
/// |-----------------|---------------------------------|-------------------|--------------|
/// | etcd-client-N-M | connections, retries, renewals  | responses, timers | nothing      |
///
/// There are at most two such threads in a JVM, shared by all clients; futures complete on them.
/// A third thread serves `local://` endpoints, if a client uses them.
///
/// Invariants: every failure is an `EtcdException`; a write is retried only if the first attempt is
/// known to have had no effect; a slow reader never makes a buffer grow.
@NullMarked
package dev.etcdj.client;

import org.jspecify.annotations.NullMarked;
