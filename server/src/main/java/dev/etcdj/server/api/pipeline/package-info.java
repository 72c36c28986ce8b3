/// Takes every call through the same stages, on any transport.
///
/// Read in this order: [UnaryLifecycle] and [StreamLifecycle] (the state of a call),
/// [UnaryTransport] and [StreamTransport] (what an adapter implements), [Pipeline] (the stages in
/// order), [UnaryOperation] and [StreamOperation] (what an RPC implements), [Operations] (the RPCs
/// by name; the package `service` adds them). [Access] identifies the caller with an
/// [Authenticator] and checks its permissions. A [RequestObserver] gets the [RequestRecord] of each
/// request that ends.
///
/// The package does not use gRPC, HTTP or Netty.
///
/// | thread | does | may block on |
/// |---|---|---|
/// | the call's event loop | runs the call and its operation | nothing |
/// | apply-loop | notifies calls that wait for a proposal or an index | nothing |
/// | timers | finds streams whose member has lost the leader | nothing |
/// | big-reads | reads large ranges, a few at a time | the store |
///
/// Invariants: a call completes once, and only its event loop touches its state. The caller's
/// identity is a parameter and never thread-local. A call that waits for its client holds no read
/// of the store.
@NullMarked
package dev.etcdj.server.api.pipeline;

import org.jspecify.annotations.NullMarked;
