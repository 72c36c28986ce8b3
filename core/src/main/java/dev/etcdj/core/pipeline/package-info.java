/// Takes every call through the same stages, on any transport.
///
/// Read in this order:
///
/// 1. [Stage] and [Pipeline]: the stages of a unary call, from top to bottom.
/// 2. [UnaryLifecycle] and [StreamLifecycle]: the state of a call, and how it ends.
/// 3. [UnaryOperation] and [StreamOperation]: what an RPC implements.
/// 4. [UnaryTransport] and [StreamTransport]: what an adapter implements.
/// 5. [OverloadPolicy]: what overload control implements. [AdmitAll] is the simplest policy.
///
/// [Access] identifies the caller with an [Authenticator] and checks its permissions. A
/// [RequestObserver] gets the [RequestRecord] of each request that ends.
///
/// | thread | does | may block on |
/// |---|---|---|
/// | the call's event loop | runs the call and its operation | the store's pages, if it reads keys
// |
/// | apply-loop | notifies calls that wait for a proposal or an index | nothing here |
/// | timers | finds streams whose member has lost the leader | nothing |
///
/// Invariants: a call ends once. Only its event loop changes its state, except that the thread of a
/// large read may end it. The caller's identity is a parameter and never thread-local. A call that
/// waits for its client holds no read transaction.
@NullMarked
package dev.etcdj.core.pipeline;

import org.jspecify.annotations.NullMarked;
