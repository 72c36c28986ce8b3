package dev.etcdj.core.service.watch;

import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.pipeline.Access;
import dev.etcdj.core.pipeline.ProgressAfterReads;
import dev.etcdj.core.pipeline.StreamCall;
import dev.etcdj.core.pipeline.StreamHandler;
import dev.etcdj.core.pipeline.WatchFlowControl;
import dev.etcdj.core.pipeline.WatchTimes;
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

/// One `Watch` stream. It takes messages from its [WatchStream] in turns, and a turn begins only
/// when the client has room. So a client that does not read holds the messages of one turn, which
/// its permit bounds. Requests are taken one by one, and not while their responses wait.
final class WatchHandler
    implements StreamHandler<WatchRequest>, StreamCall.MessageSource, ReadCallback, Runnable {
  /// What every stream may queue while memory is short, beside one message.
  private static final int QUEUED_BYTES = 8 << 10;

  /// Fifty events of 20 KB. A turn begins only when the last one is sent, so on a busy machine the
  /// size of a turn limits how fast a stream catches up.
  private static final int MAX_TURN_BYTES = 1 << 20;

  private final WatchOperations.Watch operation;
  private final StreamCall call;
  private final Access access;
  private final WatchStream stream;
  private final WatchFlowControl flowControl;
  private final ProgressAfterReads.StreamProgress progress;

  // Several wake-ups before the loop gets to send are one.
  private final AtomicBoolean woken = new AtomicBoolean();
  private final Runnable backgroundTurn = this::backgroundTurn;
  private boolean backgroundQueued;

  /// Bytes of all messages that were taken from the stream.
  private long polledBytes;

  private boolean wantsRequest;

  /// What the present round of sending has sent, and how many events.
  private WatchTimes.@Nullable Kind sent;

  private int events;

  /// A request whose caller cannot be recognised yet.
  private @Nullable WatchRequest held;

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

  /// The hub has something, or the client has room. Any thread.
  private void wake() {
    if (woken.compareAndSet(false, true)) {
      flowControl.onEvents();
      call.loop().enqueue(this);
    }
  }

  @Override
  public void run() {
    woken.set(false);
    if (stream.isBehind()) {
      queueBackgroundTurn();
    } else {
      sendAll();
    }
  }

  private void queueBackgroundTurn() {
    if (!backgroundQueued) {
      backgroundQueued = true;
      call.permit().enqueueBackground(backgroundTurn);
    }
  }

  private void backgroundTurn() {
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
    held = request;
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
      // WATCH-1
      case REQUESTUNION_NOT_SET -> {}
    }
    answered();
  }

  private void answered() {
    held = null;
    wantsRequest = true;
    sendAll();
  }

  /// Makes a watcher, or says why not: a refusal ends no stream (WATCH-13).
  ///
  /// @return false when the caller cannot be recognised yet
  private boolean create(WatchRequest request) {
    WatchCreateRequest create = request.getCreateRequest();
    try {
      // Before the permission comes the revision (WATCH-10), which the stream looks at.
      if (create.getStartRevision() >= 0) {
        AuthInfo who = access.authenticate(call, this);
        if (who == null) {
          return false;
        }
        EtcdException refusal = access.refusal(who, operation, request);
        if (refusal != null) {
          throw refusal;
        }
      }
      call.permit().setKey(create.getKey());
      stream.create(spec(create));
    } catch (EtcdException e) {
      stream.refuse(AuthRefusals.reason(e));
    }
    return true;
  }

  /// The caller of the held request can be recognised now.
  @Override
  public void ready() {
    call.loop()
        .execute(
            () -> {
              if (held != null && !call.hasEnded()) {
                serve(held);
              }
            });
  }

  /// The caller of the held request is nobody, or nobody can say.
  @Override
  public void failed(EtcdException why) {
    if (!AuthRefusals.isRefusal(why)) {
      call.failed(why);
      return;
    }
    call.loop()
        .execute(
            () -> {
              if (held != null && !call.hasEnded()) {
                stream.refuse(AuthRefusals.reason(why));
                answered();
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

  /// The client's half-close ends nothing (WATCH-3).
  @Override
  public void onHalfClose() {}

  // ---- responses --------------------------------------------------------------------------------

  /// Called in the middle of a flush, which would not end while each stream that got room filled
  /// it at once: waits for its turn instead.
  @Override
  public void onReady() {
    flowControl.onReady();
    if (stream.isBehind()) {
      // Through wake(), the turn would miss the next slice and wait for one more poll.
      queueBackgroundTurn();
    } else {
      wake();
    }
  }

  /// Sends one turn of messages if the client has room.
  private void sendAll() {
    if (call.hasEnded()) {
      return;
    }
    call.open();
    if (!call.isReady()) {
      queueBackgroundTurn();
      return;
    }
    long began = operation.watchTimes.begin();
    boolean more = sendTurn();
    if (sent != null) {
      operation.watchTimes.sent(began, sent, events);
      sent = null;
      events = 0;
    }
    if (more) {
      queueBackgroundTurn();
    }
    // A stream that always has more to send must still take requests.
    if (wantsRequest && stream.acceptsControl()) {
      wantsRequest = false;
      call.request(1);
    }
  }

  /// Fills the transport's send queue, and then adds as much as flow control allows in one batch.
  ///
  /// @return whether there may be more. If not, the stream wakes this handler when there is
  private boolean sendTurn() {
    flowControl.onReady();
    long begin = polledBytes;
    boolean more;
    do {
      more = call.sendNext(this);
    } while (more && call.isReady() && polledBytes - begin < MAX_TURN_BYTES);
    long fullAt = polledBytes;
    long allowed = more ? Math.min(flowControl.maxBatchBytes(), MAX_TURN_BYTES) : 0;
    while (more && polledBytes - begin < allowed && !call.hasEnded()) {
      more = call.sendNext(this);
    }
    flowControl.onSent(polledBytes - begin, Math.min(polledBytes - fullAt, allowed));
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
      events += message.eventCount();
      sent = WatchTimes.Kind.EVENTS;
    } else if (events == 0) {
      sent =
          message instanceof WatchMessage.Progress
              ? WatchTimes.Kind.PROGRESS
              : WatchTimes.Kind.CONTROL;
    }
  }

  /// Messages of the past are long, and sent one at a time.
  @Override
  public boolean mayFollow() {
    return !stream.isBehind();
  }

  /// A client resumes after the last revision that it was told. For a quiet key that one may be
  /// compacted, which would end the watch. Only watchers with `progress_notify` are told, because
  /// other clients expect events in every response.
  @Override
  public void beforeMove() {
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
