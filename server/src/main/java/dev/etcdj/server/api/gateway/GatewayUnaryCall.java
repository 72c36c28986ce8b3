package dev.etcdj.server.api.gateway;

import com.google.protobuf.MessageLite;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.api.service.Pipeline;
import dev.etcdj.server.api.service.UnaryLifecycle;
import dev.etcdj.server.api.service.UnaryOperation;
import dev.etcdj.server.api.service.UnaryTransport;
import dev.etcdj.server.statemachine.wire.WireMessage;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.http.Route;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.LastHttpContent;

/// The adapter between an HTTP request and a [UnaryLifecycle]. The first JSON value of the body is
/// the request; the rest is ignored.
@OwnedBy("event-loop")
final class GatewayUnaryCall<Q extends MessageLite> implements Route.Body, UnaryTransport {
  private final GatewayMethod<Q> method;
  private final Route.Exchange exchange;
  private final GatewayOrigin origin;
  private final UnaryLifecycle<Q> call;
  private final JsonBody body;
  private boolean begun;
  private boolean started;

  /// A large read may deliver its response after the deadline's error was sent.
  private boolean replied;

  GatewayUnaryCall(
      GatewayMethod<Q> method,
      UnaryOperation<Q> operation,
      Pipeline pipeline,
      Route.Exchange exchange,
      GatewayOrigin origin) {
    this.method = method;
    this.exchange = exchange;
    this.origin = origin;
    this.call = new UnaryLifecycle<>(pipeline, operation, origin, this);
    this.body = method.newBody(call);
    call.onClose(origin::cancelDeadline);
  }

  @Override
  public void content(HttpContent piece) {
    if (!begun) {
      begun = true;
      var _ = call.admit();
    }
    if (call.hasEnded()) {
      return;
    }
    if (started) {
      // A further message on a WebSocket is no second request.
      exchange.awaitEnd();
      return;
    }
    try {
      body.add(piece.content());
      if (piece instanceof LastHttpContent) {
        body.complete();
        start();
      } else {
        exchange.read();
      }
    } catch (EtcdException e) {
      call.fail(e);
    }
  }

  private void start() {
    started = true;
    Q request = method.requestOrEmpty(body.next());
    origin.startDeadline(() -> call.fail(GatewayErrors.tooLate()));
    call.onRequest(request, null);
    if (!replied) {
      exchange.awaitEnd();
    }
  }

  @Override
  public void sendResponse(WireMessage response) {
    byte[] json = new JsonEncoder().message(method.read(response)).toByteArray();
    HttpReply reply =
        HttpReply.of(200, GatewayErrors.JSON, json)
            .with("Grpc-Metadata-Content-Type", "application/grpc");
    origin.loop().execute(() -> send(reply));
  }

  @Override
  public void sendError(EtcdException error) {
    send(GatewayErrors.reply(error));
  }

  private void send(HttpReply reply) {
    if (!replied) {
      replied = true;
      exchange.reply(reply, call::close);
    }
  }

  @Override
  public void aborted() {
    replied = true;
    call.close();
  }
}
