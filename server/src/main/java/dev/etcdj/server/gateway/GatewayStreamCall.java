package dev.etcdj.server.gateway;

import com.google.protobuf.MessageLite;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.eventloop.CallLoop;
import dev.etcdj.server.http.HttpReply;
import dev.etcdj.server.http.Route;
import dev.etcdj.server.service.Caller;
import dev.etcdj.server.service.Pipeline;
import dev.etcdj.server.service.StreamCall;
import dev.etcdj.server.service.StreamHandler;
import dev.etcdj.server.service.StreamOperation;
import dev.etcdj.server.wire.WireMessage;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.LastHttpContent;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// One HTTP request that is one stream: each JSON value of its body is a request, each line of the
/// answer a reply. Both go on at the same time. A value is taken when the operation asks for it, so
/// a client that does not read is not read either. Lives on the event loop of its connection.
final class GatewayStreamCall<Q extends MessageLite> implements Route.Body, StreamCall {
  private final GatewayMethod<Q> method;
  private final StreamOperation<Q> operation;
  private final Pipeline pipeline;
  private final Route.Exchange exchange;
  private final GatewayOrigin origin;
  private final JsonBody body;

  /// Null until the stream is served.
  private @Nullable StreamHandler<Q> handler;

  /// Null until something was sent.
  private Route.@Nullable Answer answer;

  private @Nullable Runnable onClose;
  private int queuedBytes = 32 << 10;
  private boolean full;
  private int asked;
  private boolean taking;
  // The first piece of the body comes unasked.
  private boolean awaitsPiece = true;
  private boolean hasRequest;
  private boolean halfClosed;
  private boolean ended;

  GatewayStreamCall(
      GatewayMethod<Q> method,
      StreamOperation<Q> operation,
      Pipeline pipeline,
      Route.Exchange exchange,
      GatewayOrigin origin,
      JsonBody body) {
    this.method = method;
    this.operation = operation;
    this.pipeline = pipeline;
    this.exchange = exchange;
    this.origin = origin;
    this.body = body;
  }

  // ---- from the client --------------------------------------------------------------------------

  @Override
  public void content(HttpContent piece) {
    awaitsPiece = false;
    if (ended) {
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
        awaitPiece();
      }
      if (handler == null) {
        begin();
      }
    } catch (EtcdException e) {
      malformed(e);
    }
    takeRequests();
  }

  private void begin() {
    origin.startDeadline(() -> fail(GatewayErrors.tooLate()));
    EtcdException refusal = pipeline.admit(operation, this);
    if (refusal != null) {
      fail(refusal);
    } else {
      handler = pipeline.open(operation, this);
    }
  }

  /// Hands over as many requests as were asked for and are there. What a request causes may ask for
  /// the next one.
  private void takeRequests() {
    StreamHandler<Q> serving = handler;
    if (taking || serving == null) {
      return;
    }
    taking = true;
    while (!ended && !halfClosed && asked > 0 && takeRequest(serving)) {
      asked--;
    }
    taking = false;
  }

  /// @return whether there was one
  private boolean takeRequest(StreamHandler<Q> serving) {
    boolean one = operation.takesOneRequest();
    Q request;
    try {
      byte[] json = body.next();
      if (json == null && !(one && body.isComplete())) {
        if (body.isComplete()) {
          halfClose(serving);
        } else {
          awaitPiece();
        }
        return false;
      }
      request = json == null ? operation.example() : method.request(json);
    } catch (EtcdException e) {
      malformed(e);
      return false;
    }
    hasRequest = true;
    try {
      serving.onRequest(request);
    } catch (RuntimeException e) {
      pipeline.thrown(operation, this, e);
    }
    if (one) {
      halfClose(serving);
    }
    return true;
  }

  private void awaitPiece() {
    if (!awaitsPiece) {
      awaitsPiece = true;
      exchange.read();
    }
  }

  private void halfClose(StreamHandler<Q> serving) {
    halfClosed = true;
    if (!hasRequest) {
      // Nothing will ever be sent to a client that has asked for nothing.
      complete();
      return;
    }
    if (!body.isComplete()) {
      awaitPiece();
    }
    if (!ended) {
      try {
        serving.onHalfClose();
      } catch (RuntimeException e) {
        pipeline.thrown(operation, this, e);
      }
    }
  }

  @Override
  public void aborted() {
    end();
  }

  private void end() {
    if (ended) {
      return;
    }
    ended = true;
    origin.cancelDeadline();
    body.release();
    Runnable action = onClose;
    onClose = null;
    if (action != null) {
      action.run();
    }
    if (handler != null) {
      handler.onEnd();
    }
  }

  // ---- to the client ----------------------------------------------------------------------------

  @Override
  public void request(int count) {
    asked += count;
    takeRequests();
  }

  /// HTTP has its head sent with the first line.
  @Override
  public void open() {}

  @Override
  public boolean isReady() {
    return !ended && (answer == null || answer.unsentBytes() < queuedBytes);
  }

  @Override
  public void limitQueuedBytes(int bytes) {
    queuedBytes = bytes;
  }

  @Override
  public void send(WireMessage message) {
    if (!ended) {
      byte[] line =
          new JsonEncoder()
              .raw("{\"result\":")
              .message(method.read(message))
              .raw("}\n")
              .toByteArray();
      answer(200).write(line);
      full = !isReady();
    }
  }

  @Override
  public boolean sendNext(MessageSource source) {
    WireMessage message = source.poll();
    if (message == null) {
      return false;
    }
    send(message);
    return true;
  }

  private Route.Answer answer(int status) {
    Route.Answer begun = answer;
    if (begun == null) {
      HttpReply head = HttpReply.of(status, GatewayErrors.JSON, new byte[0]);
      begun =
          exchange.begin(
              status == 200 ? head.with("Grpc-Metadata-Content-Type", "application/grpc") : head,
              this::partSent);
      answer = begun;
    }
    return begun;
  }

  private void partSent() {
    if (full && isReady() && handler != null) {
      full = false;
      handler.onReady();
    }
  }

  @Override
  public void complete() {
    if (!ended) {
      end();
      if (answer == null) {
        exchange.reply(HttpReply.empty(200));
      } else {
        answer.end();
      }
    }
  }

  @Override
  public void fail(EtcdException why) {
    if (!ended) {
      end();
      String line = "{\"error\":" + GatewayErrors.body(why) + "}\n";
      Route.Answer last = answer(GatewayErrors.status(why.code()));
      last.write(line.getBytes(StandardCharsets.UTF_8));
      last.end();
    }
  }

  /// What the client has sent is no request.
  private void malformed(EtcdException why) {
    if (answer != null) {
      fail(why);
    } else if (!ended) {
      end();
      exchange.reply(GatewayErrors.reply(why));
    }
  }

  @Override
  public void failed(EtcdException why) {
    loop().execute(() -> fail(why));
  }

  // ---- who calls --------------------------------------------------------------------------------

  @Override
  public Caller caller() {
    return origin.caller();
  }

  @Override
  public boolean requiresLeader() {
    return origin.requiresLeader();
  }

  @Override
  public byte @Nullable [] clientApiVersion() {
    return origin.clientApiVersion();
  }

  @Override
  public boolean hasEnded() {
    return ended;
  }

  @Override
  public Object connection() {
    return origin.connection();
  }

  @Override
  public CallLoop loop() {
    return origin.loop();
  }

  @Override
  public void onClose(Runnable action) {
    onClose = action;
  }
}
