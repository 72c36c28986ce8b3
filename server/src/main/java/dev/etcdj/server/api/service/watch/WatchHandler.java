package dev.etcdj.server.api.service.watch;

import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.wire.WatchReply;
import dev.etcdj.mvcc.watch.StreamMemory;
import dev.etcdj.mvcc.watch.WatchMessage;
import dev.etcdj.mvcc.watch.WatchSpec;
import dev.etcdj.mvcc.watch.WatchStream;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.admission.Flow;
import dev.etcdj.server.admission.WatchBacklog;
import dev.etcdj.server.api.pipeline.Access;
import dev.etcdj.server.api.pipeline.ProgressAfterReads;
import dev.etcdj.server.api.pipeline.ServiceContext;
import dev.etcdj.server.api.pipeline.StreamCall;
import dev.etcdj.server.api.pipeline.StreamHandler;
import dev.etcdj.server.api.pipeline.WatchTimes;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// One `Watch` stream. It takes messages from its [WatchStream] in turns, and a turn begins only
/// when the client has room. So a client that does not read holds the messages of one turn, which
/// its account bounds. Requests are taken one by one, and not while their responses wait.
final class WatchHandler
    implements StreamHandler<WatchRequest>,
        StreamCall.MessageSource,
        StreamMemory,
        ReadCallback,
        Runnable {
  /// What every stream may queue while memory is short, beside one message.
  private static final int QUEUED_BYTES = 8 << 10;

  /// Fifty events of 20 KB. A turn begins only when the last one is sent, so on a busy machine the
  /// size of a turn limits how fast a stream catches up.
  private static final int MAX_TURN_BYTES = 1 << 20;

  /// While a stream waits for memory, which other clients hold, it slows no writer for this long.
  private static final long MEMORY_WAIT_NANOS = 60_000_000_000L;

  private final WatchOperations.Watch operation;
  private final ServiceContext context;
  private final StreamCall call;
  private final Access access;
  private final WatchStream stream;
  private final WatchBacklog.Stream backlog;
  private final ProgressAfterReads.StreamProgress progress;
  private final ClientFullCheck fullCheck;

  /// That of the newest watcher, which is the most likely one to catch up.
  private Flow flow = Flow.NONE;
  // Several wake-ups before the loop gets to send are one.
  private final AtomicBoolean woken = new AtomicBoolean();
  private final Runnable backgroundTurn = this::backgroundTurn;
  private boolean backgroundQueued;

  /// Bytes of all messages that were taken from the stream.
  private long polledBytes;

  /// What [#runIfReading] saw last.
  private long sendProgress;

  private boolean wantsRequest;

  /// What the present round of sending has sent, and how many events.
  private WatchTimes.@Nullable Kind sent;

  private int events;

  /// A request whose caller cannot be recognised yet.
  private @Nullable WatchRequest held;

  WatchHandler(
      WatchOperations.Watch operation, ServiceContext context, StreamCall call, Access access) {

    this.operation = operation;
    this.context = context;
    this.call = call;
    this.access = access;
    this.stream = context.watches().openStream(this::wake, this);
    this.backlog = context.admission().watchBacklog().open(stream);
    this.fullCheck = new ClientFullCheck(call, backlog, stream::queueEvents);
    this.progress = context.progress().open(call.connection(), call.loop(), stream);
    operation.opened(call, stream, backlog);
    call.limitQueuedBytes(QUEUED_BYTES);
    call.request(1);
  }

  /// The hub has something, or the client has room. Any thread.
  private void wake() {
    if (woken.compareAndSet(false, true)) {
      context.admission().watchBacklog().wake();
      call.loop().enqueue(this);
    }
  }

  @Override
  public boolean hold(long bytes) {
    return call.account().tryAdd(bytes);
  }

  @Override
  public void unhold(long bytes) {
    call.account().add(-bytes);
  }

  @Override
  public boolean mayQueue(long bytes) {
    return call.account().isPlentiful(bytes);
  }

  @Override
  public void addQueued(long bytes) {
    call.account().add(bytes);
  }

  @Override
  public long limitBytes() {
    return context.admission().pool().capacityBytes();
  }

  @Override
  public void runIfReading(Runnable task) {
    call.loop()
        .enqueue(
            () -> {
              long before = sendProgress;
              sendProgress = call.sendProgress();
              if (call.isReady() || sendProgress != before) {
                task.run();
              }
            });
  }

  @Override
  public void shed(long bytes) {
    stream.shed(bytes);
  }

  @Override
  public boolean reserve(long bytes) {
    boolean reserved = call.reserve(bytes);
    if (!reserved) {
      backlog.clientFull(MEMORY_WAIT_NANOS);
    }
    return reserved;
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
      context.bigReads().turns().enqueue(call.loop(), flow, backgroundTurn);
    }
  }

  private void backgroundTurn() {
    backgroundQueued = false;
    if (call.isReady()) {
      sendAll();
    } else if (!call.hasEnded()) {
      fullCheck.start();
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
      flow = call.reads(create.getKey());
      stream.readHistoryAs(flow.top());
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
    call.unread().setBatchBytes(0);
    backlog.clientReady();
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
    long began = context.watchTimes().begin();
    long polledBefore = polledBytes;
    boolean more = sendTurn();
    fullCheck.queued(polledBytes - polledBefore);
    if (sent != null) {
      context.watchTimes().sent(began, sent, events);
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

  /// @return whether there may be more. If not, the stream wakes this handler when there is
  private boolean sendTurn() {
    call.unread().setBatchBytes(0);
    long turnBegin = polledBytes;
    do {
      if (!call.sendNext(this)) {
        return false;
      }
    } while (call.isReady() && polledBytes - turnBegin < MAX_TURN_BYTES);

    long fullAt = polledBytes;
    long allowed = Math.min(call.unread().maxBatchBytes(), MAX_TURN_BYTES);
    boolean more = true;
    while (more && polledBytes - turnBegin < allowed && !call.hasEnded()) {
      more = call.sendNext(this);
    }
    if (!call.hasEnded()) {
      call.unread().setBatchBytes(Math.min(polledBytes - fullAt, allowed));
    }
    return more;
  }

  @Override
  public @Nullable WireMessage poll() {
    backlog.clientReady();
    WatchMessage message = stream.poll();
    if (message == null) {
      // A stream that is behind keeps its reservation while it waits for history.
      if (!stream.isBehind()) {
        call.releaseUnused();
      }
      return null;
    }
    count(message);
    WatchReply reply = WatchReply.of(context.headers(), message);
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
    backlog.close();
    progress.close();
    stream.close();
  }
}
