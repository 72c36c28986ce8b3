package dev.etcdj.core.service.watch;

import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.pipeline.Access;
import dev.etcdj.core.pipeline.ProgressAfterReads;
import dev.etcdj.core.pipeline.StreamAccess;
import dev.etcdj.core.pipeline.StreamCall;
import dev.etcdj.core.pipeline.StreamHandler;
import dev.etcdj.core.pipeline.WatchFlowControl;
import dev.etcdj.core.pipeline.WatchSendTimer;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.core.statemachine.wire.WatchReply;
import dev.etcdj.mvcc.watch.WatchGuard;
import dev.etcdj.mvcc.watch.WatchMessage;
import dev.etcdj.mvcc.watch.WatchSpec;
import dev.etcdj.mvcc.watch.WatchStream;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.WireMessage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Serves one `Watch` call: creates and cancels watchers on a [WatchStream], and sends the messages
/// of that stream to the client.
///
/// The handler sends in rounds. A round is one call of [#sendOneRound], which writes up to about
/// [#MAX_ROUND_BYTES] of messages. A round begins only when the transport's send queue is not full.
/// So the server buffers about one round at most for a client that does not read, and that memory
/// is charged to the call's permit.
///
/// The handler reads the client's requests one at a time, and stops reading while too many
/// responses to earlier requests are still unsent.
final class WatchHandler
    implements StreamHandler<WatchRequest>, StreamCall.MessageSource, ReadCallback, Runnable {
  /// The stream's send queue in the transport counts as full when it holds this many bytes. Every
  /// stream may queue this much plus one message, even while the member is short of memory.
  private static final int QUEUED_BYTES = 8 << 10;

  /// [#sendOneRound] stops when it has written this many bytes, which is about fifty events of
  /// 20 KB. The handler writes more only after the send queue has drained, so on a busy machine
  /// this value limits how fast a stream catches up.
  private static final int MAX_ROUND_BYTES = 1 << 20;

  private final WatchOperations.Watch operation;
  private final StreamCall call;
  private final Access access;
  private final StreamAccess streamAccess;
  private final WatchStream stream;

  /// Is notified whether this stream can send, so that the overload policy can throttle writes when
  /// the member delivers events too slowly. The permit's `flowControl()` has a different job: it
  /// limits the memory of unsent responses.
  private final WatchFlowControl watchFlowControl;

  private final ProgressAfterReads.StreamProgress progress;

  /// True while [#run] is queued on the event loop, so that several wake-ups queue it only once.
  private final AtomicBoolean wakeupPending = new AtomicBoolean();

  private final Runnable backgroundRound = this::backgroundRound;
  private boolean backgroundQueued;

  /// The total encoded size of all messages that [#poll] has returned.
  private long polledBytes;

  private boolean wantsRequest;

  /// For metrics: the kind of messages that the running [#sendOneRound] has sent. It is `EVENTS` if
  /// any message had events, and null if no message was sent.
  private WatchSendTimer.@Nullable Kind roundKind;

  private int roundEvents;

  /// The request that is being served, or null. The field stays set while authentication waits for
  /// this member to apply the log entry that created the caller's token.
  private @Nullable WatchRequest pendingRequest;

  /// What the permit holds for `pendingRequest` while that waits.
  private long pendingBytes;

  WatchHandler(WatchOperations.Watch operation, StreamCall call, Access access) {

    this.operation = operation;
    this.call = call;
    this.access = access;
    this.watchFlowControl = call.permit().openWatch(operation.watches, this::wake);
    this.stream = watchFlowControl.stream();
    this.streamAccess = access.follow(call, _ -> wake());
    stream.guardWith(this::narrowedPermissions);
    this.progress = operation.progressAfterReads.open(call.connection(), call.loop(), stream);
    operation.opened(call, watchFlowControl);
    call.limitQueuedBytes(QUEUED_BYTES);
    call.request(1);
  }

  /// Queues [#run] on the event loop, unless it is queued already. The `WatchHub` calls this method
  /// from any thread when the stream may have new messages. [#onReady] also calls it when the send
  /// queue has drained, but only if no watcher of the stream is unsynced.
  private void wake() {
    if (wakeupPending.compareAndSet(false, true)) {
      watchFlowControl.onEvents();
      call.loop().enqueue(this);
    }
  }

  /// Sends messages on the event loop after [#wake]. If the stream has an unsynced watcher, the
  /// sending is moved to a low-priority task, so that sending old events does not delay other
  /// calls.
  @Override
  public void run() {
    wakeupPending.set(false);
    if (stream.isBehind()) {
      queueBackgroundRound();
    } else {
      sendOneRound();
    }
  }

  private void queueBackgroundRound() {
    if (!backgroundQueued) {
      backgroundQueued = true;
      call.permit().enqueueBackground(backgroundRound);
    }
  }

  /// Sends messages if the send queue has capacity. If the queue is full, this task only reports
  /// that fact to `watchFlowControl` and does not queue itself again. [#onReady] resumes sending.
  private void backgroundRound() {
    backgroundQueued = false;
    if (call.isReady()) {
      sendOneRound();
    } else if (!call.hasEnded()) {
      watchFlowControl.onSendQueueFull();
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
          holdPending(request);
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

  private void holdPending(WatchRequest request) {
    if (pendingBytes > 0 || pendingRequest == null) {
      return;
    }
    long bytes =
        request.getSerializedSize()
            + (long) Integer.BYTES * request.getCreateRequest().getFiltersCount();
    if (call.permit().tryAcquire(bytes)) {
      pendingBytes = bytes;
    } else {
      call.fail(RefusalReason.REQUEST_MEMORY.exception());
    }
  }

  private void finishRequest() {
    call.permit().release(pendingBytes);
    pendingBytes = 0;
    pendingRequest = null;
    wantsRequest = true;
    sendOneRound();
  }

  /// Creates a watcher, or queues a response that says why the watcher is refused. A refusal does
  /// not end the stream (WATCH-13).
  ///
  /// @return false if authentication has to wait until this member has applied the log entry that
  ///     created the caller's token. [#ready] or [#failed] is called when the wait ends
  private boolean create(WatchRequest request) {
    WatchCreateRequest create = request.getCreateRequest();
    try {
      // Skip the auth checks for a negative start revision. stream.create refuses such a revision,
      // and that error takes precedence over a permission error (WATCH-10).
      if (create.getStartRevision() >= 0) {
        AuthInfo principal = access.authenticate(call, this);
        if (principal == null) {
          return false;
        }
        streamAccess.identify(principal);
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

  /// The stream's [WatchGuard]. A watcher that has lost its permission is cancelled with
  /// "permission denied". The stream's other watchers go on.
  private WatchGuard.@Nullable Permissions narrowedPermissions() {
    Predicate<Permission> left = streamAccess.takeChange();
    if (left == null) {
      return null;
    }
    String reason = WatchAuthErrors.cancelReason(RpcError.PERMISSION_DENIED.exception());
    return (key, rangeEnd) -> left.test(new Permission.Read(key, rangeEnd)) ? null : reason;
  }

  /// Resumes a create request that was waiting for authentication. Called on any thread when this
  /// member has applied the log entry that created the caller's token. This method is unrelated to
  /// [#onReady], which is about the transport.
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

  /// Called on any thread when a create request has waited for authentication and the wait has
  /// failed. After an auth error, only the requested watcher is refused. Any other error, such as a
  /// timeout, ends the stream.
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

  /// Converts a create request to a [WatchSpec]. Unknown filter types are ignored (WATCH-55).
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

  /// Does nothing, because the watchers keep sending events after the client's half-close
  /// (WATCH-3).
  @Override
  public void onHalfClose() {}

  // ---- responses --------------------------------------------------------------------------------

  /// Called when the transport's send queue has capacity again. This method queues a task to send
  /// more messages, and sends nothing itself. The transport calls it in the middle of a flush, and
  /// that flush would never end if each stream refilled its send queue immediately.
  @Override
  public void onReady() {
    watchFlowControl.onReady();
    if (stream.isBehind()) {
      // Queue the low-priority task directly. wake() would first queue run(), which would then
      // queue the same task. That extra step could delay sending by one event loop iteration.
      queueBackgroundRound();
    } else {
      wake();
    }
  }

  /// Sends the waiting messages, up to about [#MAX_ROUND_BYTES], and queues a low-priority task to
  /// continue if more may be waiting. Then asks the transport for the client's next request, if the
  /// previous request is finished and the stream can queue another response. If the send queue is
  /// full, this method sends no message and asks for no request.
  private void sendOneRound() {
    if (call.hasEnded()) {
      return;
    }
    call.sendHeaders();
    if (!call.isReady()) {
      // This is not a busy loop: while the send queue is full, the task only calls
      // onSendQueueFull() and does not queue itself again.
      queueBackgroundRound();
      return;
    }
    long startNanos = operation.watchTimes.begin();
    boolean more = writeMessages();
    if (roundKind != null) {
      operation.watchTimes.sent(startNanos, roundKind, roundEvents);
      roundKind = null;
      roundEvents = 0;
    }
    if (more) {
      queueBackgroundRound();
    }
    // Ask for the next request even if messages remain. Otherwise a stream that always has events
    // to send would never read a request, such as a cancel.
    if (wantsRequest && stream.acceptsControl()) {
      wantsRequest = false;
      call.request(1);
    }
  }

  /// Writes messages until the transport's send queue is full. Then continues until the total
  /// reaches [WatchFlowControl#maxBatchBytes], so that many messages share one flush. Both steps
  /// stop at [#MAX_ROUND_BYTES], or when the stream has no more messages.
  ///
  /// @return whether the stream may have more messages. After false, the `WatchHub` calls [#wake]
  ///     when there is a new message
  private boolean writeMessages() {
    watchFlowControl.onReady();
    long startBytes = polledBytes;
    boolean more;
    do {
      more = call.sendNext(this);
    } while (more && call.isReady() && polledBytes - startBytes < MAX_ROUND_BYTES);
    long fullAt = polledBytes;
    long allowed = more ? Math.min(watchFlowControl.maxBatchBytes(), MAX_ROUND_BYTES) : 0;
    while (more && polledBytes - startBytes < allowed && !call.hasEnded()) {
      more = call.sendNext(this);
    }
    watchFlowControl.onSent(polledBytes - startBytes, Math.min(polledBytes - fullAt, allowed));
    return more;
  }

  @Override
  public @Nullable WireMessage poll() {
    watchFlowControl.onReady();
    WatchMessage message = stream.poll();
    if (message == null) {
      // Release the memory that was reserved for messages and not used. A stream with an unsynced
      // watcher keeps that memory, because it is waiting for old events from the store.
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

  /// Returns false while a watcher is unsynced. Messages that carry old events to such a watcher
  /// are large, so each message gets its own write.
  @Override
  public boolean allowsBatching() {
    return !stream.isBehind();
  }

  /// Sends a last progress notification before the client moves to another member. The client
  /// resumes each watch after the last revision that it received. For a key that rarely changes,
  /// that revision may be old and already compacted, and the resumed watch would fail. The
  /// notification gives the client a recent revision. Only watchers with `progress_notify` get it,
  /// because the clients of other watchers expect events in every response.
  @Override
  public void beforeFailover() {
    stream.notifyProgress();
    sendOneRound();
  }

  @Override
  public void onEnd() {
    pendingRequest = null;
    watchFlowControl.close();
    progress.close();
    stream.close();
  }
}
