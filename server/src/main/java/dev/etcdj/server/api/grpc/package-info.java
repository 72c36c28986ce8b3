/// Makes [dev.etcdj.server.api.service.Call]s of HTTP/2 streams, and answers them.
///
/// Read in this order: [dev.etcdj.server.api.grpc.GrpcServices] turns the table of operations into
/// services, `GrpcMethod` makes the calls, `GrpcUnaryCall` and `GrpcStreamCall` are the adapters,
/// on a [dev.etcdj.server.api.eventloop.CallLoop] each; then `MethodDescriptors`, by which bytes
/// pass through unparsed.
///
/// | thread     | does                                                         | may block on |
/// |------------|--------------------------------------------------------------|--------------|
/// | rpc-*      | everything a call does: check, propose, read, encode, send   | nothing      |
/// | apply-loop | hands results to the loop of a call                          | nothing      |
/// | big-reads  | writes long replies into the buffers of the transport        | the store    |
///
/// Invariants: the state of a call is touched on its own loop only; a call is answered once; no
/// response is parsed or copied on its way from the store to the transport.
@NullMarked
package dev.etcdj.server.api.grpc;

import org.jspecify.annotations.NullMarked;
