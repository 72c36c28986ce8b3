package dev.etcdj.core.service.watch;

import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.pipeline.Access;
import dev.etcdj.core.pipeline.ProgressAfterReads;
import dev.etcdj.core.pipeline.StreamCall;
import dev.etcdj.core.pipeline.StreamHandler;
import dev.etcdj.core.pipeline.WatchFlowControl;
import dev.etcdj.core.pipeline.WatchSendTimer;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.wire.WatchReply;
import dev.etcdj.mvcc.watch.WatchMessage;
import dev.etcdj.mvcc.watch.WatchSpec;
import dev.etcdj.mvcc.watch.WatchStream;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Serves one `Watch` stream. It sends the messages of its [WatchStream] in rounds, and a round
/// begins only when the transport's send queue has capacity. So a client that does not read holds
/// at most one round of messages, which its permit bounds. The handler takes requests one at a
/// time, and pauses while too many of their responses are queued.
final class WatchHandler
    implements StreamHandler<WatchRequest>, StreamCall.MessageSource, ReadCallback, Runnable {
  /// The bytes that every stream may queue even while memory is short, in addition to one message.
  private static final int QUEUED_BYTES = 8 << 10;

  /// The maximum size of a round, enough for fifty events of 20 KB. A round begins only after the
  /// previous one was sent, so on a busy machine this size limits how fast a stream catches up.
  private static final int MAX_ROUND_BYTES = 1 << 20;

  private final WatchOperations.Watch operation;
  private final StreamCall call;
  private final Access access;
  private final WatchStream stream;
  private final WatchFlowControl flowControl;
  private final ProgressAfterReads.StreamProgress progress;

  // Coalesces the wake-ups that arrive before the event loop runs this handler.
  private final AtomicBoolean wakeupPending = new AtomicBoolean();
  private final Runnable backgroundRound = this::backgroundRound;
  private boolean backgroundQueued;

  /// The total size of the messages that were polled from the stream.
  private long polledBytes;

  private boolean wantsRequest;

  /// The kind of messages that the current round has sent; null if it has sent none.
  private WatchSendTimer.@Nullable Kind roundKind;

  private int roundEvents;

  /// The request that is being served. It stays set while its authentication waits for an entry.
  private @Nullable WatchRequest pendingRequest;

  WatchHandler(WatchOperations.Watch operation, StreamCall call, Access access) {

    this.operation = operation;
    this.call = call;
    this.access = access;
    this.flowControl = call.permit().openWatch(operation.watches, this::wake);
    this.stream = flowControl.stream();
    this.progress = operation.progressAfterReads.open(call.connection(), call.loop(), stream);
    operation.opened(call, flowControl);
    call.limitQueuedBytes(QUEUED_BYTES);
    call.request(1);
  }

  /// Queues [#run] on the event loop. The hub calls this from any thread when the stream may have
  /// messages, and [#onReady] calls it when the transport has capacity again.
  private void wake() {
    if (wakeupPending.compareAndSet(false, true)) {
      flowControl.onEvents();
      call.loop().enqueue(this);
    }
  }

  /// Sends after a wake-up. A stream with unsynced watchers sends in a background task, so that its
  /// history does not delay short calls.
  @Override
  public void run() {
    wakeupPending.set(false);
    if (stream.isBehind()) {
      queueBackgroundRound();
    } else {
      sendAll();
    }
  }

  private void queueBackgroundRound() {
    if (!backgroundQueued) {
      backgroundQueued = true;
      call.permit().enqueueBackground(backgroundRound);
    }
  }

  private void backgroundRound() {
    backgroundQueued = false;
    if (call.isReady()) {
      sendAll();
    } else if (!call.hasEnded()) {
      flowControl.onSendQueueFull();
    }
  }

  // ---- requests ---------------------------------------------------------------------------------

  @Override
  public void onRequest(WatchRequest request) {
    pendingRequest = request;
    serve(request);
  }

  private void serve(WatchRequest request) {
    switch (request.getRequestUnionCase()) {
      case CREATE_REQUEST -> {
        if (!create(request)) {
          return;
        }
      }
      case CANCEL_REQUEST -> stream.cancel(request.getCancelRequest().getWatchId());
      case PROGRESS_REQUEST -> progress.request();
      // An empty or unknown request is ignored (WATCH-1).
      case REQUESTUNION_NOT_SET -> {}
    }
    finishRequest();
  }

  private void finishRequest() {
    pendingRequest = null;
    wantsRequest = true;
    sendAll();
  }

  /// Creates a watcher, or queues a response with the reason for refusing it. A refusal does not
  /// end the stream (WATCH-13).
  ///
  /// @return false if the authentication has to wait; [#ready] or [#failed] is called later
  private boolean create(WatchRequest request) {
    WatchCreateRequest create = request.getCreateRequest();
    try {
      // The error for a negative revision precedes a permission error (WATCH-10), and stream.create
      // reports it.
      if (create.getStartRevision() >= 0) {
        AuthInfo principal = access.authenticate(call, this);
        if (principal == null) {
          return false;
        }
        EtcdException refusal = access.permissionError(principal, operation, request);
        if (refusal != null) {
          throw refusal;
        }
      }
      call.permit().setKey(create.getKey());
      stream.create(spec(create));
    } catch (EtcdException e) {
      stream.refuse(WatchAuthErrors.cancelReason(e));
    }
    return true;
  }

  /// Serves the pending request again, because the entry that created its token has been applied.
  /// Called on any thread.
  @Override
  public void ready() {
    call.loop()
        .execute(
            () -> {
              if (pendingRequest != null && !call.hasEnded()) {
                serve(pendingRequest);
              }
            });
  }

  /// Called on any thread if the pending request could not be authenticated. An auth error refuses
  /// only that watcher. Any other error, such as a timeout, ends the stream.
  @Override
  public void failed(EtcdException error) {
    if (!WatchAuthErrors.isAuthError(error)) {
      call.failed(error);
      return;
    }
    call.loop()
        .execute(
            () -> {
              if (pendingRequest != null && !call.hasEnded()) {
                stream.refuse(WatchAuthErrors.cancelReason(error));
                finishRequest();
              }
            });
  }

  /// Unknown filters are ignored (WATCH-55).
  private static WatchSpec spec(WatchCreateRequest request) {
    return new WatchSpec(
        WatchOperations.Watch.key(request),
        request.getRangeEnd(),
        request.getStartRevision(),
        request.getWatchId(),
        request.getPrevKv(),
        request.getProgressNotify(),
        request.getFragment(),
        request.getFiltersList().contains(WatchCreateRequest.FilterType.NOPUT),
        request.getFiltersList().contains(WatchCreateRequest.FilterType.NODELETE));
  }

  /// The stream stays open after the client's half-close (WATCH-3).
  @Override
  public void onHalfClose() {}

  // ---- responses --------------------------------------------------------------------------------

  /// Queues a round instead of sending it. The transport calls this in the middle of a flush, which
  /// would never end if each stream refilled its send queue at once.
  @Override
  public void onReady() {
    flowControl.onReady();
    if (stream.isBehind()) {
      // Through wake(), the round would miss the next time slice for background tasks and wait for
      // one more poll of the sockets.
      queueBackgroundRound();
    } else {
      wake();
    }
  }

  /// Sends one round of messages if the transport has capacity, and asks for the next request.
  private void sendAll() {
    if (call.hasEnded()) {
      return;
    }
    call.sendHeaders();
    if (!call.isReady()) {
      queueBackgroundRound();
      return;
    }
    long startNanos = operation.watchTimes.begin();
    boolean more = sendRound();
    if (roundKind != null) {
      operation.watchTimes.sent(startNanos, roundKind, roundEvents);
      roundKind = null;
      roundEvents = 0;
    }
    if (more) {
      queueBackgroundRound();
    }
    // A stream that always has more to send must still take requests.
    if (wantsRequest && stream.acceptsControl()) {
      wantsRequest = false;
      call.request(1);
    }
  }

  /// Fills the transport's send queue, and then adds as much as flow control allows in one batch.
  ///
  /// @return whether the stream may have more messages. If not, it calls [#wake] when it has
  private boolean sendRound() {
    flowControl.onReady();
    long startBytes = polledBytes;
    boolean more;
    do {
      more = call.sendNext(this);
    } while (more && call.isReady() && polledBytes - startBytes < MAX_ROUND_BYTES);
    long fullAt = polledBytes;
    long allowed = more ? Math.min(flowControl.maxBatchBytes(), MAX_ROUND_BYTES) : 0;
    while (more && polledBytes - startBytes < allowed && !call.hasEnded()) {
      more = call.sendNext(this);
    }
    flowControl.onSent(polledBytes - startBytes, Math.min(polledBytes - fullAt, allowed));
    return more;
  }

  @Override
  public @Nullable WireMessage poll() {
    flowControl.onReady();
    WatchMessage message = stream.poll();
    if (message == null) {
      // A stream that is behind keeps its reservation while it waits for history.
      if (!stream.isBehind()) {
        call.permit().flowControl().releaseUnused();
      }
      return null;
    }
    count(message);
    WatchReply reply = WatchReply.of(operation.headers, message);
    polledBytes += reply.serializedSize();
    return reply;
  }

  private void count(WatchMessage message) {
    if (message.eventCount() > 0) {
      roundEvents += message.eventCount();
      roundKind = WatchSendTimer.Kind.EVENTS;
    } else if (roundEvents == 0) {
      roundKind =
          message instanceof WatchMessage.Progress
              ? WatchSendTimer.Kind.PROGRESS
              : WatchSendTimer.Kind.CONTROL;
    }
  }

  /// Messages with events from history are large, so they are written one at a time.
  @Override
  public boolean allowsBatching() {
    return !stream.isBehind();
  }

  /// Sends a last progress notification. A client resumes after the last revision that it received.
  /// For a key that rarely changes, that revision may be compacted, which would end the watch. Only
  /// watchers with `progress_notify` are notified, because other clients expect events in every
  /// response.
  @Override
  public void beforeFailover() {
    stream.notifyProgress();
    sendAll();
  }

  @Override
  public void onEnd() {
    flowControl.close();
    progress.close();
    stream.close();
  }
}
