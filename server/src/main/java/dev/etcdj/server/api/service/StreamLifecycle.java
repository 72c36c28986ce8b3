package dev.etcdj.server.api.service;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.admission.Flow;
import dev.etcdj.server.admission.RefusalReason;
import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.server.admission.memory.MemoryPool.Use;
import org.jspecify.annotations.Nullable;

/// A streaming call from its admission to its last byte, on every transport. It stands between the
/// adapter and the [StreamHandler]: the handler hears nothing after the end, and what it throws
/// ends this call only.
@OwnedBy("event-loop")
public final class StreamLifecycle<Q extends MessageLite> extends CallLifecycle
    implements StreamCall {
  private final StreamOperation<Q> operation;
  private final StreamTransport transport;
  private final UnreadMessages unread;
  private final Messages messages;
  private final StreamRecords records;

  /// Null before the stream is served and after it has ended.
  private @Nullable StreamHandler<Q> handler;

  private boolean headersSent;

  /// Whether the call has ended behind messages that the client had not read.
  private boolean statusWaits;

  public StreamLifecycle(
      Pipeline pipeline,
      StreamOperation<Q> operation,
      CallOrigin origin,
      StreamTransport transport) {
    super(pipeline, operation, origin);
    this.operation = operation;
    this.transport = transport;
    this.unread = new UnreadMessages(pipeline.admission(), this, this::tellReady);
    this.records = new StreamRecords(this, operation.takesOneRequest());
    this.messages = new Messages(unread, records, pipeline.admission().pool());
  }

  // ---- from the adapter -------------------------------------------------------------------------

  /// Begins to serve an admitted call. No request may be delivered before this returns.
  public void onOpen() {
    if (!hasEnded() && pipeline.checkPreconditions(operation, this)) {
      start();
    }
  }

  /// Serves a stream whose preconditions hold.
  void start() {
    try {
      handler = pipeline.open(operation, this);
    } catch (RuntimeException e) {
      thrown(e);
    }
    if (hasEnded()) {
      release();
    }
  }

  /// A request that the handler has asked for has arrived.
  public void onRequest(Q request) {
    try {
      if (handler != null) {
        records.received(request);
        handler.onRequest(request);
      }
    } catch (RuntimeException e) {
      thrown(e);
    }
  }

  /// The client sends no more requests.
  public void onHalfClose() {
    try {
      if (handler != null) {
        handler.onHalfClose();
      }
    } catch (RuntimeException e) {
      thrown(e);
    }
  }

  /// The transport has room for a message again.
  public void onReady() {
    unread.drained();
    tellReady();
  }

  private void tellReady() {
    try {
      if (handler != null) {
        handler.onReady();
      }
    } catch (RuntimeException e) {
      thrown(e);
    }
  }

  @Override
  void release() {
    records.end(RequestRecord.CLIENT_GONE);
    StreamHandler<Q> ending = handler;
    handler = null;
    messages.putBack = null;
    runCloseActions();
    if (ending != null) {
      ending.onEnd();
    }
  }

  /// The stream ends as at a shutdown, after which clients resume on another member.
  @Override
  public void endIfMemberSheds() {
    if (pipeline.shedding().refuses(operation)) {
      fail(CallErrors.stopped());
    }
  }

  @Override
  void releaseSent() {
    unread.release();
  }

  @Override
  boolean awaitsClient() {
    return hasEnded() || (unread.holdsMemory() && !transport.isReady());
  }

  @Override
  public long shed(long bytes) {
    long held = permit().bytes();
    if (handler != null) {
      handler.shed(bytes);
    }
    if (permit().bytes() < held) {
      return held - permit().bytes();
    }
    if (statusWaits) {
      disconnect();
    } else if (hasEnded()) {
      // The next flush closes it. To disconnect would end the connection's other calls too.
      return 0;
    } else {
      fail(RefusalReason.OPEN_CALLS.exception());
    }
    return held;
  }

  /// The size of all messages so far. Any thread.
  long sentBytes() {
    return records.sentBytes();
  }

  // ---- for the handler --------------------------------------------------------------------------

  @Override
  public Flow flow(ByteString key) {
    return Flow.of(user(), key);
  }

  @Override
  public void request(int count) {
    transport.request(count);
  }

  @Override
  public void open() {
    if (!headersSent && !hasEnded()) {
      headersSent = true;
      records.opened();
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
  public boolean reserve(long bytes) {
    return !hasEnded() && unread.reserve(bytes);
  }

  @Override
  public boolean hold(long bytes) {
    return permit().tryAdd(bytes);
  }

  @Override
  public void unhold(long bytes) {
    permit().add(-bytes);
  }

  @Override
  public void releaseUnused() {
    unread.releaseCredit();
  }

  @Override
  public void send(WireMessage message) {
    if (!hasEnded()) {
      open();
      unread.add(message.serializedSize());
      records.sent(message);
      transport.send(message);
      written();
    }
  }

  @Override
  public boolean sendNext(MessageSource source) {
    messages.source = source;
    WireMessage first = hasEnded() ? null : messages.poll();
    if (first == null) {
      return false;
    }
    open();
    boolean more = transport.sendBatch(first, messages);
    written();
    return more;
  }

  /// The write may have closed the call, after which nothing would give its memory back.
  private void written() {
    if (!hasEnded()) {
      unread.written();
    }
  }

  @Override
  public void complete() {
    end(null);
  }

  @Override
  public void fail(EtcdException why) {
    end(why);
  }

  @Override
  public void failed(EtcdException why) {
    loop().execute(() -> fail(why));
  }

  private void end(@Nullable EtcdException error) {
    if (finish()) {
      statusWaits = !transport.isReady();
      records.end(error);
      release();
      transport.sendStatus(error == null ? null : pipeline.admission().record(error));
    }
  }

  /// The messages of a handler, for a transport that sends several in one write.
  public static final class Messages implements MessageSource {
    private @Nullable MessageSource source;
    private @Nullable WireMessage putBack;

    private final UnreadMessages unread;
    private final StreamRecords records;
    private final MemoryPool pool;

    private Messages(UnreadMessages unread, StreamRecords records, MemoryPool pool) {
      this.unread = unread;
      this.records = records;
      this.pool = pool;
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
        unread.add(next.serializedSize());
        records.sent(next);
      }
      return next;
    }

    @Override
    public boolean mayFollow() {
      // While memory is short, a client that does not read gets one message and not a batch.
      return source != null && source.mayFollow() && pool.isPlentiful(Use.STREAM_MESSAGES, 0);
    }

    /// Keeps a message that did not fit; the next write begins with it.
    public void putBack(WireMessage message) {
      putBack = message;
    }
  }
}
