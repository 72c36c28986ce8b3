/// The Java client: [Client] is the way in, [ClientConfig] says where the cluster is.
///
/// Read in this order: `Client`, then the package of an API (`kv`, `watch`, `lease`, `cluster`,
/// `maintenance`, `auth`, `concurrency`), then `transport`, on which all of them stand. `blocking`
/// waits for their futures, and `telemetry` reports their calls.
///
/// | thread          | owns                            | receives        | may block on |
/// |-----------------|---------------------------------|-----------------|--------------|
/// | etcd-client-N-M | connections, retries, renewals  | answers, timers | nothing      |
///
/// There are at most two such threads in a JVM, shared by all clients; futures complete on them.
/// A third serves connections without sockets, if there are any.
///
/// Invariants: every failure is an `EtcdException`; a write is retried only if the first attempt is
/// known to have had no effect; a slow reader never makes a buffer grow.
@NullMarked
package dev.etcdj.client;

import org.jspecify.annotations.NullMarked;
