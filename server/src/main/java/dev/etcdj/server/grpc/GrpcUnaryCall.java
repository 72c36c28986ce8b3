package dev.etcdj.server.grpc;

import com.google.protobuf.MessageLite;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.eventloop.CallLoop;
import dev.etcdj.server.memory.ByteCount;
import dev.etcdj.server.propose.Proposal;
import dev.etcdj.server.service.Call;
import dev.etcdj.server.service.Caller;
import dev.etcdj.server.service.UnaryCall;
import dev.etcdj.server.service.UnaryOperation;
import dev.etcdj.server.state.ApplyResult;
import dev.etcdj.server.wire.WireMessage;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/// One unary call, from its first byte to its status: one object, which gRPC tells what comes in
/// and which also waits for the call's proposal or read. Lives on its [CallLoop].
final class GrpcUnaryCall<Q extends MessageLite> extends ServerCall.Listener<Incoming<Q>>
    implements UnaryCall<Q>, ContextCall, Runnable {
  /// Shorter answers fit into a stream's first window.
  private static final int COUNTED_BYTES = 64 << 10;

  private final GrpcMethod<Q, UnaryOperation<Q>> method;
  private final ServerCall<Incoming<Q>, WireMessage> call;
  private final Metadata metadata;
  private final Context context = Context.current();
  private final CallLoop loop = CallLoop.current();
  private @Nullable Incoming<Q> request;
  private @Nullable Proposal proposal;
  private @Nullable Runnable onClose;
  private boolean closed;

  // Of an answer that is long enough to be counted.
  private @Nullable ByteCount countedIn;
  private int countedBytes;

  // What other threads bring; handed over by the loop's queue, one at a time.
  private @Nullable ApplyResult result;
  private @Nullable EtcdException error;

  GrpcUnaryCall(
      GrpcMethod<Q, UnaryOperation<Q>> method,
      ServerCall<Incoming<Q>, WireMessage> call,
      Metadata metadata) {
    this.method = method;
    this.call = call;
    this.metadata = metadata;
  }

  // ---- from the client --------------------------------------------------------------------------

  @Override
  public void onMessage(Incoming<Q> message) {
    if (request == null) {
      request = message;
    } else {
      close(Status.INTERNAL.withDescription("more than one request message for a unary call"));
    }
  }

  @Override
  public void onHalfClose() {
    Incoming<Q> received = request;
    if (closed) {
      return;
    }
    if (received == null) {
      close(Status.INTERNAL.withDescription("half-closed without a request"));
    } else if (ConnectionAttributes.isOneTooMany(call, received.bytes().length)) {
      fail(RpcError.REQUEST_TOO_MANY_REQUESTS.exception());
    } else {
      method.pipeline().start(method.operation(), this);
    }
    if (closed) {
      // Refused, or answered at once: nothing asks for it any more. The transport may take a while
      // to send the end, and in a crowd the requests would fill the heap.
      request = null;
    }
  }

  @Override
  public void onCancel() {
    Proposal pending = proposal;
    if (!closed && pending != null) {
      pending.cancel();
    }
    ended();
  }

  @Override
  public void onComplete() {
    ended();
  }

  private void ended() {
    closed = true;
    ByteCount counted = countedIn;
    if (counted != null) {
      countedIn = null;
      counted.giveBack(countedBytes);
    }
    Runnable action = onClose;
    onClose = null;
    if (action != null) {
      action.run();
    }
  }

  // ---- for the operation ------------------------------------------------------------------------

  @Override
  public Q request() {
    return received().message();
  }

  @Override
  public byte[] requestBytes() {
    return received().bytes();
  }

  private Incoming<Q> received() {
    Incoming<Q> received = request;
    if (received == null) {
      throw new IllegalStateException("no request");
    }
    return received;
  }

  @Override
  public Caller caller() {
    return CallMetadata.caller(call, metadata);
  }

  @Override
  public boolean requiresLeader() {
    return CallMetadata.requiresLeader(metadata);
  }

  @Override
  public byte @Nullable [] clientApiVersion() {
    return CallMetadata.clientApiVersion(metadata);
  }

  @Override
  public boolean hasEnded() {
    return closed;
  }

  @Override
  public void disconnect() {
    ConnectionAttributes.disconnect(call);
  }

  @Override
  public Object connection() {
    return GrpcMethod.connection(call);
  }

  @Override
  public CallLoop loop() {
    return loop;
  }

  @Override
  public Context context() {
    return context;
  }

  @Override
  public void waitsFor(Proposal waiter) {
    proposal = waiter;
  }

  @Override
  public void onClose(Runnable action) {
    onClose = Call.inTurn(onClose, action);
  }

  @Override
  public void reply(WireMessage message) {
    if (closed) {
      return;
    }
    if (isTooLong(message)) {
      close(
          Status.RESOURCE_EXHAUSTED.withDescription(
              "trying to send message larger than max (2147483647)"));
      return;
    }
    int bytes = message.serializedSize();
    if (bytes > COUNTED_BYTES && !count(bytes)) {
      fail(RpcError.REQUEST_TOO_MANY_REQUESTS.exception());
      return;
    }
    closed = true;
    send(message);
  }

  /// A client that asks for much and reads nothing would otherwise fill the memory with answers.
  private boolean count(int bytes) {
    ByteCount answers = ConnectionAttributes.answers(call);
    if (answers == null) {
      return true;
    }
    if (!answers.take(bytes)) {
      return false;
    }
    countedIn = answers;
    countedBytes = bytes;
    return true;
  }

  @Override
  public void replyHere(WireMessage message) {
    if (isTooLong(message)) {
      loop.execute(() -> reply(message));
    } else {
      send(message);
    }
  }

  private static boolean isTooLong(WireMessage message) {
    return message.serializedSize() == Integer.MAX_VALUE;
  }

  private void send(WireMessage message) {
    call.sendHeaders(new Metadata());
    call.sendMessage(message);
    call.close(Status.OK, new Metadata());
  }

  @Override
  public void fail(EtcdException why) {
    close(Statuses.of(why));
  }

  private void close(Status status) {
    if (!closed) {
      closed = true;
      call.close(status, new Metadata());
    }
  }

  // ---- from other threads -----------------------------------------------------------------------

  @Override
  public void done(ApplyResult applied) {
    result = applied;
    loop.execute(this);
  }

  @Override
  public boolean isOfFew() {
    return ConnectionAttributes.calls(call).areFew();
  }

  @Override
  public void ready() {
    loop.execute(this);
  }

  @Override
  public void failed(EtcdException why) {
    error = why;
    loop.execute(this);
  }

  @Override
  public void run() {
    if (closed) {
      return;
    }
    ApplyResult applied = result;
    EtcdException why = error;
    result = null;
    if (why != null) {
      fail(why);
    } else if (applied != null) {
      method.pipeline().applied(method.operation(), this, applied);
    } else {
      method.pipeline().resume(method.operation(), this);
    }
  }
}
