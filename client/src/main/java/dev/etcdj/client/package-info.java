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
/// Invariants: every failure is an `EtcdException`; a change is sent a second time only when the
/// first is known to have had no effect; nothing here grows with the slowness of a reader.
@NullMarked
package dev.etcdj.client;

import org.jspecify.annotations.NullMarked;
