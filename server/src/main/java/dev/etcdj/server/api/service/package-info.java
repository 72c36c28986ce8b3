/// What the member serves: one operation per RPC, and the one way that every request goes, from
/// whichever side it came in.
///
/// Read in this order: [dev.etcdj.server.api.service.UnaryLifecycle] and
/// [dev.etcdj.server.api.service.StreamLifecycle], which hold the state of a call;
/// [dev.etcdj.server.api.service.UnaryTransport] and
/// [dev.etcdj.server.api.service.StreamTransport], which an adapter implements;
/// [dev.etcdj.server.api.service.Pipeline], the stages in their order;
/// [dev.etcdj.server.api.service.UnaryOperation] and
/// [dev.etcdj.server.api.service.StreamOperation], what an RPC has to say for itself;
/// [dev.etcdj.server.api.service.Operations], the table of all of them; then `KvOperations` and the
/// others. [dev.etcdj.server.api.service.Access] is where users come in: an
/// [dev.etcdj.server.api.service.Authenticator] says who calls, `auth` whether he may.
///
/// Nothing here knows of gRPC, HTTP or Netty.
///
/// | thread            | does                                                   | may block on |
/// |-------------------|--------------------------------------------------------|--------------|
/// | a call's own loop | everything that a call and its operation do            | nothing      |
/// | apply-loop        | calls back what waits for a proposal or an index       | nothing      |
/// | timers            | finds streams that have lost the leader                | nothing      |
/// | big-reads         | reads large ranges, a few at once                      | the store    |
/// | hash-kv           | virtual threads that hash the store, a few at a time   | the store    |
///
/// Invariants: a call is answered once; its state is touched on its own loop only; identity is a
/// parameter, never a property of a thread; no store is read by a call that waits for its client.
@NullMarked
package dev.etcdj.server.api.service;

import org.jspecify.annotations.NullMarked;
