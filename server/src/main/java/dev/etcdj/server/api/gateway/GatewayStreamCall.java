package dev.etcdj.server.api.gateway;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.StreamLifecycle;
import dev.etcdj.core.pipeline.StreamOperation;
import dev.etcdj.core.pipeline.StreamTransport;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.api.service.Services;
import dev.etcdj.server.transport.call.RequestBudget;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.http.Route;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.LastHttpContent;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// The adapter between an HTTP request and a [StreamLifecycle]. Each JSON value of the body is a
/// request, and each line of the response is a message. A value is read only when the operation
/// asks for it, which gives backpressure to a client that does not read.
@OwnedBy("event-loop")
final class GatewayStreamCall<Q extends MessageLite> implements Route.Body, StreamTransport {
  private final GatewayMethod<Q> method;
  private final boolean takesOneRequest;
  private final Route.Exchange exchange;
  private final GatewayOrigin origin;
  private final GatewayMeter meter;
  private final StreamLifecycle<Q> call;
  private final JsonBody body;
  private final BodyMemory memory;

  private final JsonSender sender;

  /// The status of the response, which HTTP sends with the first line. It may be that of an error.
  private int status = 200;

  private int queuedBytes = 32 << 10;
  private boolean full;
  private int wantedRequests;
  private boolean admitted;
  private boolean opened;
  private boolean delivering;

  // The first piece of the body comes without a read.
  private boolean awaitsPiece = true;
  private boolean hasRequest;
  private boolean halfClosed;

  /// Whether the call ends because its body is not a request.
  private boolean malformed;

  GatewayStreamCall(
      GatewayMethod<Q> method,
      StreamOperation<Q> operation,
      Services services,
      Route.Exchange exchange,
      GatewayOrigin origin,
      GatewayMeter meter) {
    this.method = method;
    this.takesOneRequest = operation.takesOneRequest();
    this.exchange = exchange;
    this.origin = origin;
    this.meter = meter;
    this.call = new StreamLifecycle<>(services.pipeline(), operation, origin, this);
    this.body = method.newBody(services);
    this.memory = new BodyMemory(services.admission().requests(), body, call, origin, exchange);
    this.sender = new JsonSender(origin.loop(), this::begin, this::partSent);
    call.onClose(origin::cancelDeadline);
  }

  // ---- from the client --------------------------------------------------------------------------

  @Override
  public void content(HttpContent piece) {
    awaitsPiece = false;
    origin.limitSilence(call, false);
    if (!admit()) {
      return;
    }
    try {
      if (!halfClosed) {
        body.add(piece.content());
      }
      if (piece instanceof LastHttpContent) {
        body.complete();
        exchange.awaitEnd();
      } else if (halfClosed) {
        memory.release();
        awaitPiece();
      }
      if (!opened) {
        origin.startDeadline(() -> call.fail(GatewayErrors.tooLate()));
        call.onOpen();
        opened = true;
      }
    } catch (EtcdException e) {
      failMalformed(e);
    }
    deliverRequests();
  }

  /// Admits the call the first time, and tells whether it goes on.
  private boolean admit() {
    admitted = admitted || (!call.hasEnded() && call.admit());
    return !call.hasEnded();
  }

  @Override
  public boolean buffered(int bytes) {
    if (!awaitsPiece) {
      // The member is not reading, so the client is not to blame for the missing rest.
      return memory.count(bytes) && bytes <= RequestBudget.LIGHT_BYTES;
    }
    return admit() && memory.mayRead(bytes);
  }

  /// Delivers the requests that are wanted and have arrived. A request may cause the next to be
  /// wanted.
  private void deliverRequests() {
    if (delivering || !opened) {
      return;
    }
    delivering = true;
    while (!call.hasEnded() && !halfClosed && wantedRequests > 0 && deliverRequest()) {
      wantedRequests--;
    }
    delivering = false;
    var _ = memory.count(0);
  }

  /// @return whether there was one
  private boolean deliverRequest() {
    Q request;
    try {
      byte[] json = body.next();
      if (json == null && !(takesOneRequest && body.isComplete())) {
        if (body.isComplete()) {
          halfClose();
        } else {
          awaitPiece();
        }
        return false;
      }
      request = method.requestOrEmpty(json);
    } catch (EtcdException e) {
      if (hasRequest && e.code() == RpcError.Code.INVALID_ARGUMENT) {
        // As in etcd, only the input ends. A C client may send the NUL behind its request.
        halfClose();
      } else {
        failMalformed(e);
      }
      return false;
    }
    memory.release();
    hasRequest = true;
    meter.received(request.getSerializedSize());
    call.onRequest(request);
    if (takesOneRequest) {
      halfClose();
    }
    return true;
  }

  private void awaitPiece() {
    if (!awaitsPiece) {
      awaitsPiece = true;
      memory.read();
    }
  }

  private void halfClose() {
    halfClosed = true;
    body.clear();
    if (!hasRequest) {
      // Nothing will ever be sent to a client that has asked for nothing.
      call.complete();
      return;
    }
    if (!body.isComplete()) {
      awaitPiece();
    }
    call.onHalfClose();
  }

  private void failMalformed(EtcdException why) {
    malformed = true;
    call.fail(why);
  }

  @Override
  public void aborted() {
    meter.close();
    sender.close();
    call.close();
  }

  // ---- to the client ----------------------------------------------------------------------------

  @Override
  public void request(int count) {
    wantedRequests += count;
    deliverRequests();
  }

  @Override
  public boolean isReady() {
    return sender.holdsLessThan(queuedBytes);
  }

  @Override
  public void limitQueuedBytes(int bytes) {
    queuedBytes = bytes;
  }

  @Override
  public void send(WireMessage message) {
    meter.sent(message.serializedSize());
    if (message.serializedSize() <= JsonSender.MAX_WHOLE_BYTES) {
      sender.text(
          new JsonEncoder()
              .append("{\"result\":")
              .message(method.read(message))
              .append("}\n")
              .toByteArray());
    } else {
      sendInPieces(message);
    }
    full = !isReady();
  }

  private void sendInPieces(WireMessage message) {
    try {
      sender.message("{\"result\":", method.answer(), message, "}");
      sender.text(new byte[] {'\n'});
    } catch (EtcdException noMemory) {
      meter.ended(noMemory);
      meter.close();
      sender.abort();
      call.close();
    }
  }

  private Route.Answer begin(Runnable room) {
    HttpReply head = HttpReply.of(status, GatewayErrors.JSON, new byte[0]);
    return exchange.begin(
        status == 200 ? head.with("Grpc-Metadata-Content-Type", "application/grpc") : head, room);
  }

  private void partSent() {
    origin.partSent();
    if (full && isReady()) {
      full = false;
      call.onReady();
    }
  }

  @Override
  public void sendStatus(@Nullable EtcdException error) {
    meter.ended(error);
    meter.close();
    if (!sender.hasBegun() && (error == null || malformed)) {
      call.close();
      exchange.reply(error == null ? HttpReply.empty(200) : GatewayErrors.reply(error));
      return;
    }
    if (error != null) {
      status = GatewayErrors.status(error.code());
      String line = "{\"error\":" + GatewayErrors.body(error) + "}\n";
      sender.text(line.getBytes(StandardCharsets.UTF_8));
    }
    sender.end(call::close);
  }
}
