package dev.etcdj.server.api.pipeline;

import com.google.protobuf.MessageLite;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.admission.ConnectionCalls;

/// One connection to a pipeline, without a socket. Its loop is the thread that calls.
public final class TestClient implements CallOrigin {
  private final Pipeline pipeline;
  private final ConnectionCalls calls = new ConnectionCalls();
  public Caller caller = Caller.ANONYMOUS;
  boolean requiresLeader;
  byte[] apiVersion;
  boolean disconnected;
  long takenBytes;

  public TestClient(Pipeline pipeline) {
    this.pipeline = pipeline;
  }

  /// One unary call. Its response counts as unread until it is closed.
  public static final class Exchange implements UnaryTransport {
    private CallLifecycle<?> call;

    /// Null until it is sent.
    public byte[] response;

    /// Empty unless an error was sent.
    public String error = "";

    RpcError.Code code;

    @Override
    public void sendResponse(WireMessage message) {
      response = message.toByteArray();
    }

    @Override
    public void sendError(EtcdException why) {
      error = why.text();
      code = why.code();
      close();
    }

    void close() {
      call.close();
    }
  }

  public <Q extends MessageLite> Exchange call(UnaryOperation<Q> operation, Q request) {
    Exchange exchange = new Exchange();
    UnaryLifecycle<Q> call = new UnaryLifecycle<>(pipeline, operation, this, exchange);
    exchange.call = call;
    if (call.admit()) {
      call.onRequest(request, request.toByteArray());
    }
    return exchange;
  }

  @Override
  public Caller caller() {
    return caller;
  }

  @Override
  public boolean requiresLeader() {
    return requiresLeader;
  }

  @Override
  public byte[] clientApiVersion() {
    return apiVersion;
  }

  @Override
  public Object connection() {
    return this;
  }

  @Override
  public ConnectionCalls connectionCalls() {
    return calls;
  }

  @Override
  public void disconnect() {
    disconnected = true;
  }

  @Override
  public CallExecutor loop() {
    return RecordingCall.HERE;
  }

  @Override
  public long sendProgress() {
    return takenBytes;
  }
}
