package dev.etcdj.server.admission.policy;

import dev.etcdj.core.pipeline.StreamCall;
import dev.etcdj.core.pipeline.WatchFlowControl;
import dev.etcdj.mvcc.watch.StreamMemory;
import dev.etcdj.mvcc.watch.WatchHub;
import dev.etcdj.mvcc.watch.WatchStream;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.WatchBacklog;

/// The part of a stream's permit that only a watch needs. It accounts for the watchers and their
/// queued events, and tells the [WatchBacklog] when the client is the slower side.
@OwnedBy("event-loop")
final class WatchAdmission implements WatchFlowControl, StreamMemory {
  /// While a stream waits for memory, which other clients hold, it slows no writer for this long.
  private static final long MEMORY_WAIT_NANOS = 60_000_000_000L;

  private final StreamAdmission permit;
  private final StreamCall call;
  private final Admission admission;
  private final WatchStream stream;
  private final WatchBacklog.Stream backlog;
  private final ClientFullCheck fullCheck;

  /// What [#runIfReading] saw last.
  private long sendProgress;

  WatchAdmission(StreamAdmission permit, WatchHub hub, Runnable wake) {
    this.permit = permit;
    this.call = permit.call;
    this.admission = permit.control.admission;
    this.stream = hub.openStream(wake, this);
    this.backlog = admission.watchBacklog().open(stream);
    this.fullCheck = new ClientFullCheck(call, backlog, stream::queueEvents);
  }

  @Override
  public WatchStream stream() {
    return stream;
  }

  @Override
  public void onEvents() {
    admission.watchBacklog().wake();
  }

  @Override
  public void onReady() {
    permit.flowControl().setBatchBytes(0);
    backlog.clientReady();
  }

  @Override
  public void onSendQueueFull() {
    fullCheck.start();
  }

  @Override
  public long maxBatchBytes() {
    return permit.flowControl().maxBatchBytes();
  }

  @Override
  public void onSent(long sentBytes, long excessBytes) {
    if (!call.hasEnded()) {
      permit.flowControl().setBatchBytes(excessBytes);
    }
    fullCheck.queued(sentBytes);
  }

  @Override
  public long stalledNanos() {
    return backlog.fullForNanos();
  }

  @Override
  public void close() {
    backlog.close();
  }

  // ---- for the watch stream ---------------------------------------------------------------------

  @Override
  public boolean reserve(long bytes) {
    boolean reserved = permit.flowControl().reserve(bytes);
    if (!reserved) {
      backlog.clientFull(MEMORY_WAIT_NANOS);
    }
    return reserved;
  }

  @Override
  public boolean hold(long bytes) {
    return permit.tryAcquire(bytes);
  }

  @Override
  public void unhold(long bytes) {
    permit.release(bytes);
  }

  @Override
  public boolean mayQueue(long bytes) {
    return permit.account.isPlentiful(bytes);
  }

  @Override
  public void addQueued(long bytes) {
    permit.account.add(bytes);
  }

  @Override
  public long limitBytes() {
    return admission.pool().capacityBytes();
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
}
