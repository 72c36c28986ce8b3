package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import org.jspecify.annotations.Nullable;

/// The state of a streaming call, from its admission until its last byte is sent, on every
/// transport. This class connects the transport's adapter to the [StreamHandler]. The handler gets
/// no callback after the call has ended, and an exception from the handler ends only this call.
@OwnedBy("event-loop")
public final class StreamLifecycle<Q extends MessageLite> extends CallLifecycle<StreamPermit>
    implements StreamCall {
  private enum State {
    /// No response headers were sent yet.
    NEW,
    OPEN,
    ENDED,
    /// The stream has ended, but its final gRPC status is queued behind messages that the client
    /// has not read.
    ENDED_UNREAD
  }

  private final StreamOperation<Q> operation;
  private final StreamTransport transport;
  private final Messages messages;
  private final StreamRecords records;

  private State state = State.NEW;
  private StreamHandler<Q> handler = new NoHandler<>();

  /// The placeholder handler before the stream is opened and after it has ended.
  private record NoHandler<Q extends MessageLite>() implements StreamHandler<Q> {
    @Override
    public void onRequest(Q request) {}

    @Override
    public void onHalfClose() {}
  }

  public StreamLifecycle(
      Pipeline pipeline,
      StreamOperation<Q> operation,
      CallOrigin origin,
      StreamTransport transport) {
    super(pipeline, origin);
    this.operation = operation;
    this.transport = transport;
    this.records = new StreamRecords(this, operation.takesOneRequest());
    this.messages = new Messages(this);
  }

  @Override
  StreamPermit acquirePermit(OverloadPolicy policy) {
    return policy.acquire(this);
  }

  @Override
  public StreamOperation<Q> operation() {
    return operation;
  }

  // ---- from the adapter -------------------------------------------------------------------------

  /// Checks the preconditions of an admitted call, and opens the stream if they pass. The adapter
  /// must not deliver a request before this method returns.
  public void onOpen() {
    if (passesPreconditions()) {
      start();
    }
  }

  /// Opens the stream by creating its handler, without checking the preconditions.
  public void start() {
    try {
      handler = pipeline.open(operation, this);
    } catch (RuntimeException e) {
      onException(e);
    }
    if (hasEnded()) {
      release();
    }
  }

  /// Passes a request to the handler. The handler must have asked for the request with [#request].
  public void onRequest(Q request) {
    try {
      if (!hasEnded()) {
        // The handler keeps such a request, and the transport counts it only until it is whole.
        if (operation.takesOneRequest() && !permit().tryAcquire(request.getSerializedSize())) {
          throw RefusalReason.REQUEST_MEMORY.exception();
        }
        records.received(request);
        handler.onRequest(request);
      }
    } catch (RuntimeException e) {
      onException(e);
    }
  }

  /// Called when the client has sent its last request.
  public void onHalfClose() {
    try {
      handler.onHalfClose();
    } catch (RuntimeException e) {
      onException(e);
    }
  }

  /// Called when the transport's send queue can take a message again.
  public void onReady() {
    if (wasAdmitted()) {
      permit().flowControl().onDrained();
      onCapacity();
    }
  }

  /// Called when memory has become available after [FlowControl#reserve] returned false. It
  /// notifies the handler, which may then try again.
  public void onCapacity() {
    try {
      handler.onReady();
    } catch (RuntimeException e) {
      onException(e);
    }
  }

  @Override
  void release() {
    records.end(RequestRecord.CLIENT_GONE);
    StreamHandler<Q> ending = handler;
    handler = new NoHandler<>();
    messages.putBack = null;
    runCloseActions();
    ending.onEnd();
  }

  @Override
  public void endForFailover(EtcdException error) {
    loop()
        .execute(
            () -> {
              handler.beforeFailover();
              fail(error);
            });
  }

  /// Whether the stream has ended, and its final gRPC status was queued behind messages that the
  /// client had not read.
  public boolean hasEndedUnread() {
    return state == State.ENDED_UNREAD;
  }

  /// The total size of the messages sent so far. Thread-safe.
  public long sentBytes() {
    return records.sentBytes();
  }

  // ---- for the handler --------------------------------------------------------------------------

  @Override
  public void request(int count) {
    transport.request(count);
  }

  @Override
  public void sendHeaders() {
    if (state == State.NEW && !hasEnded()) {
      state = State.OPEN;
      records.headersSent();
      transport.sendHeaders();
    }
  }

  @Override
  public boolean isReady() {
    return !hasEnded() && transport.isReady();
  }

  @Override
  public long readPauses() {
    return transport.readPauses();
  }

  @Override
  public void limitQueuedBytes(int bytes) {
    transport.limitQueuedBytes(bytes);
  }

  @Override
  public void send(WireMessage message) {
    if (!hasEnded()) {
      sendHeaders();
      permit().flowControl().beforeWrite(message.serializedSize());
      records.sent(message);
      transport.send(message);
      afterWrite();
    }
  }

  @Override
  public boolean sendNext(MessageSource source) {
    messages.source = source;
    WireMessage first = hasEnded() ? null : messages.poll();
    if (first == null) {
      return false;
    }
    sendHeaders();
    messages.mayBatch = permit().flowControl().mayBatch();
    boolean more = transport.sendBatch(first, messages);
    afterWrite();
    return more;
  }

  /// Calls [FlowControl#afterWrite], unless the call was closed during the write. `afterWrite`
  /// charges memory to the call, and memory that is charged after the close would never be
  /// released.
  private void afterWrite() {
    if (!hasEnded()) {
      permit().flowControl().afterWrite();
    }
  }

  @Override
  public void complete() {
    end(null);
  }

  @Override
  public void fail(EtcdException error) {
    end(error);
  }

  private void end(@Nullable EtcdException error) {
    if (finish()) {
      state = transport.isReady() ? State.ENDED : State.ENDED_UNREAD;
      records.end(error);
      release();
      transport.sendStatus(error == null ? null : pipeline.policy().onError(error));
    }
  }

  /// Supplies the handler's messages to [StreamTransport#sendBatch], and reports each message to
  /// flow control and to the request records.
  public static final class Messages implements MessageSource {
    private @Nullable MessageSource source;
    private @Nullable WireMessage putBack;

    /// Whether flow control allowed batching when the current write began.
    private boolean mayBatch;

    private final StreamLifecycle<?> call;

    private Messages(StreamLifecycle<?> call) {
      this.call = call;
    }

    @Override
    public @Nullable WireMessage poll() {
      WireMessage kept = putBack;
      putBack = null;
      if (kept != null || source == null) {
        return kept;
      }
      WireMessage next = source.poll();
      if (next != null) {
        call.permit().flowControl().beforeWrite(next.serializedSize());
        call.records.sent(next);
      }
      return next;
    }

    @Override
    public boolean allowsBatching() {
      return mayBatch && source != null && source.allowsBatching();
    }

    /// Takes back a polled message that was too large to add to the current write. The next [#poll]
    /// returns this message again.
    public void putBack(WireMessage message) {
      putBack = message;
    }
  }
}
