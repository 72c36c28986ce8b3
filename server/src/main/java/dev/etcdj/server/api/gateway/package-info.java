/// The API as JSON by HTTP/1.1, for clients without gRPC: one more adapter in front of
/// [dev.etcdj.core.pipeline.Pipeline].
///
/// Read in this order: [dev.etcdj.server.api.gateway.Gateway] finds the RPC of a path, which
/// `GatewayRoutes` lists; `GatewayMethod` makes a `GatewayUnaryCall` or a `GatewayStreamCall`, and
/// `GatewayOrigin` knows who calls. `JsonBody` splits a body into objects. `JsonDecoder` turns them
/// into messages and `JsonEncoder` prints the responses, both with protobuf's `JsonFormat`.
/// `JsonSender` sends a large response in pieces, which `JsonTranscoder` prints. For
/// web pages `WebSocketExchange` stands in for a request and its answer.
///
/// | thread | does | may block on |
/// |---|---|---|
/// | rpc-* | everything a call does, printing of replies too | the store's pages |
/// | big-reads | hands over the responses that it has read | the store's pages |
///
/// A body is held up to twice the size that a message may have; a stream takes the next request
/// only when the operation asks for it, and sends only while the client reads.
@NullMarked
package dev.etcdj.server.api.gateway;

import org.jspecify.annotations.NullMarked;
