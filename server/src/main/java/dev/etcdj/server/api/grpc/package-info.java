/// Adapts gRPC calls to the pipeline of `core`.
///
/// Read in this order: [GrpcServices] (turns the table of operations into gRPC services),
/// `GrpcMethod` (creates the calls), `GrpcUnaryCall` and `GrpcStreamCall` (the adapters),
/// `MethodDescriptors` (passes bytes through without parsing them). [GrpcHealth] holds the status
/// that probes read.
///
/// | thread | does | may block on |
/// |---|---|---|
/// | rpc-* | checks, proposes, reads, encodes and sends | the store's pages |
/// | apply-loop | passes results to the event loop of a call | nothing |
/// | big-reads | writes large responses into the transport's buffers | the store's pages |
///
/// Invariants: only a call's event loop touches its state. A call completes once. A response is not
/// parsed or copied between the store and the transport.
@NullMarked
package dev.etcdj.server.api.grpc;

import org.jspecify.annotations.NullMarked;
