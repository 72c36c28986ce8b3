/// Takes every call through the same stages, on any transport.
///
/// Read in this order:
///
/// 1. [Stage] and [Pipeline]: the stages of a unary call, from top to bottom.
/// 2. [UnaryLifecycle] and [StreamLifecycle]: the state of a call, and how it ends.
/// 3. [UnaryOperation] and [StreamOperation]: what an RPC implements.
/// 4. [UnaryTransport] and [StreamTransport]: what the adapter for a transport, such as gRPC,
///    implements.
/// 5. [OverloadPolicy]: what overload control implements.
///
/// [Access] identifies the caller with an [Authenticator] and checks the caller's permissions.
/// [StreamAccess] tells an open stream when they are withdrawn. A [RequestObserver] gets the
/// [RequestRecord] of each request that ends.
///
/// A put takes this path:
///
/// 1. On the event loop, the adapter creates a [UnaryLifecycle] and calls [CallLifecycle#admit] and
///    [UnaryLifecycle#onRequest]. The [Pipeline] runs the stages.
/// 2. [ProposedOperation] passes the request to the `Proposer`, which queues it for the Raft loop.
///    If this member is a follower, Raft forwards the proposal to the leader.
/// 3. The leader appends the entry to its log, writes it to its WAL and replicates it to the
///    followers, which write it to their WALs. See `RaftLoop`, `ReadyPump` and `WalWriter`.
/// 4. The entry is committed when a majority of the voters have synced it to disk.
/// 5. Every member's `Applier` applies the committed entry. On the member that received the
///    put, the apply loop then calls [UnaryLifecycle#onProposalResult]. So a follower responds
///    only after it has applied the entry itself.
/// 6. Back on the event loop, [ProposedOperation#respond] builds the response, and the
///    [UnaryTransport] sends it.
///
/// A linearizable range begins in the same way, and then takes this path:
///
/// 1. The call waits in `LinearizableReads`, which calls [UnaryLifecycle#ready] when this member
///    has applied the read index.
/// 2. Back on the event loop, [Pipeline#resume] authenticates and authorizes the caller.
/// 3. The operation passes a [StoreRead] to [UnaryPermit#execute], which reads the store and
///    responds. The [OverloadPolicy] may move a large read to a worker thread.
///
/// The package `service.watch` describes the path of a watch.
///
/// | thread | does | may block on |
/// |---|---|---|
/// | the call's event loop | runs the call and its operation | page faults, if it reads keys |
/// | a worker thread | runs a large read and writes its response | page faults, a slow client |
/// | raft-loop, apply-loop | notifies calls that wait for a proposal or an index | nothing here |
/// | timers | ends streams that require a leader while there is none | nothing |
///
/// Invariants:
///
/// - A call ends only once.
/// - Only the call's event loop changes the call's state, except that the worker thread of a large
///   read may end the call.
/// - The caller's identity is passed as a parameter, and is never stored in a thread-local.
/// - A call that waits for its client to read holds no read transaction.
/// - When a permit ends, no queue refers to its call; see [Call#whileOpen].
@NullMarked
package dev.etcdj.core.pipeline;

import org.jspecify.annotations.NullMarked;
