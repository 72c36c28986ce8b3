/// What all APIs share: the settings of connections and calls, and the types of their results.
///
/// [TlsOptions], [Pings], [MessageLimits] and [TokenSource] configure a client, and [CallSettings]
/// a view of it. [Futures] waits for a result, and [UnknownOutcomeException] marks a write that may
/// have taken effect.
@NullMarked
package dev.etcdj.client.transport;

import org.jspecify.annotations.NullMarked;
