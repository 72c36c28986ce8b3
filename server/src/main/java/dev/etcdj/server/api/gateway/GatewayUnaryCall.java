package dev.etcdj.server.api.gateway;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.UnaryLifecycle;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.pipeline.UnaryTransport;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.api.service.Services;
import dev.etcdj.server.transport.call.RequestBudget;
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
  private final GatewayMeter meter;
  private final UnaryLifecycle<Q> call;
  private final JsonBody body;
  private final BodyMemory memory;
  private final JsonSender sender;

  private boolean begun;
  private boolean started;

  /// The client is gone; the thread of a large read may not know it yet.
  private boolean gone;

  GatewayUnaryCall(
      GatewayMethod<Q> method,
      UnaryOperation<Q> operation,
      Services services,
      Route.Exchange exchange,
      GatewayOrigin origin,
      GatewayMeter meter) {
    this.method = method;
    this.exchange = exchange;
    this.origin = origin;
    this.meter = meter;
    this.call = new UnaryLifecycle<>(services.pipeline(), operation, origin, this);
    this.body = method.newBody(services);
    this.memory = new BodyMemory(services.admission().requests(), body, call, origin, exchange);
    this.sender =
        new JsonSender(
            origin.loop(), room -> exchange.begin(ok(new byte[0]), room), origin::partSent);
    call.onClose(origin::cancelDeadline);
    call.onClose(sender::close);
    call.onClose(meter::close);
  }

  @Override
  public void content(HttpContent piece) {
    if (!admitted()) {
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
        memory.read();
      }
    } catch (EtcdException e) {
      call.fail(e);
    }
  }

  /// Admits the call the first time, and tells whether it goes on.
  private boolean admitted() {
    if (!begun) {
      begun = true;
      var _ = call.admit();
    }
    return !call.hasEnded();
  }

  private void start() {
    started = true;
    origin.limitSilence(call, false);
    Q request = method.requestOrEmpty(body.next());
    body.clear();
    memory.parsed(request.getSerializedSize());
    meter.received(request.getSerializedSize());
    origin.startDeadline(() -> call.fail(GatewayErrors.tooLate()));
    call.onRequest(request, null);
    if (!call.hasEnded() || sender.hasBegun()) {
      exchange.awaitEnd();
    }
  }

  @Override
  public void sendResponse(WireMessage response) {
    count(response);
    if (response.serializedSize() > JsonSender.MAX_WHOLE_BYTES) {
      sender.message("", method.answer(), response, "");
      endResponse();
    } else {
      HttpReply reply = ok(new JsonEncoder().message(method.read(response)).toByteArray());
      origin.loop().execute(() -> send(reply));
    }
  }

  @Override
  public boolean canPace() {
    return true;
  }

  @Override
  public void sendPaced(WireMessage response) {
    count(response);
    sender.pacedMessage(method.answer(), response);
    endResponse();
  }

  private void count(WireMessage response) {
    meter.sent(response.serializedSize());
    meter.ended(null);
  }

  private void endResponse() {
    origin.loop().execute(() -> sender.end(call::close));
  }

  private static HttpReply ok(byte[] json) {
    return HttpReply.of(200, GatewayErrors.JSON, json)
        .with("Grpc-Metadata-Content-Type", "application/grpc");
  }

  @Override
  public void sendError(EtcdException error) {
    meter.ended(error);
    if (sender.hasBegun()) {
      sender.abort();
      call.close();
    } else {
      send(GatewayErrors.reply(error));
    }
  }

  private void send(HttpReply reply) {
    if (!gone) {
      exchange.reply(reply, call::close);
    }
  }

  @Override
  public boolean buffered(int bytes) {
    // After the request, the socket is read only to notice its end.
    return started ? bytes <= RequestBudget.LIGHT_BYTES : admitted() && memory.mayRead(bytes);
  }

  @Override
  public void aborted() {
    gone = true;
    call.close();
  }
}
