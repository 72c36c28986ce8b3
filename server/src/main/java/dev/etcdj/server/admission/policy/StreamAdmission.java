package dev.etcdj.server.admission.policy;

import com.google.protobuf.ByteString;
import dev.etcdj.core.pipeline.CallErrors;
import dev.etcdj.core.pipeline.StreamLifecycle;
import dev.etcdj.core.pipeline.StreamPermit;
import dev.etcdj.core.pipeline.WatchFlowControl;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.mvcc.txn.RangeResult;
import dev.etcdj.mvcc.watch.WatchHub;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.admission.Flow;
import dev.etcdj.server.admission.RequestClass;
import dev.etcdj.server.admission.StreamMessages;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// The permit of one streaming call. It holds the heap of the stream's handler and the memory of
/// its unread messages.
@OwnedBy("event-loop")
final class StreamAdmission extends CallAdmission<StreamLifecycle<?>>
    implements StreamPermit, StreamMessages.Stream {
  private ByteString key = ByteString.EMPTY;

  /// The flow of the newest watcher, which is the most likely one to catch up, or of the range.
  private Flow flow = Flow.NONE;

  private @Nullable WatchAdmission watch;
  private boolean readsChunks;

  StreamAdmission(
      OverloadControl control, StreamLifecycle<?> call, RequestClass requestClass, boolean nested) {
    super(control, call, requestClass, nested);
  }

  @Override
  public boolean tryAcquire(long bytes) {
    return account.tryAdd(bytes);
  }

  @Override
  public boolean tryAcquireSpare(long bytes) {
    boolean spare = account.isPlentiful(bytes);
    if (spare) {
      account.add(bytes);
    }
    return spare;
  }

  @Override
  public void release(long bytes) {
    account.add(-bytes);
  }

  @Override
  public void release() {
    account.close();
  }

  @Override
  public StreamMessages flowControl() {
    return account.messages(this);
  }

  @Override
  public void setKey(ByteString first) {
    key = Flow.copy(first, Flow.MAX_PREFIX_BYTES);
    flow = flow(key);
    if (watch != null) {
      watch.stream().readHistoryAs(flow.top());
    }
  }

  @Override
  public void enqueueBackground(Runnable task) {
    control.turns.enqueue(call.loop(), flow, task);
  }

  @Override
  public void readChunk(LongFunction<RangeResult> read, Consumer<RangeResult> then) {
    if (!readsChunks) {
      readsChunks = true;
      call.onClose(() -> control.reads.cancel(call));
    }
    control.reads.readChunk(call, flow, read, then);
  }

  @Override
  public WatchFlowControl openWatch(WatchHub hub, Runnable wake) {
    watch = new WatchAdmission(this, hub, wake);
    return watch;
  }

  // ---- for the limiters -------------------------------------------------------------------------

  @Override
  public ByteString key() {
    return key;
  }

  @Override
  public Flow flow(ByteString of) {
    return Flow.of(call.user(), of);
  }

  @Override
  public boolean hasEnded() {
    return call.hasEnded();
  }

  @Override
  public boolean isReady() {
    return call.isReady();
  }

  @Override
  public void enqueue(Runnable task) {
    call.loop().enqueue(task);
  }

  @Override
  public void onMemory() {
    call.onCapacity();
  }

  @Override
  public void failed(EtcdException error) {
    call.failed(error);
  }

  @Override
  boolean awaitsClient() {
    return call.hasEnded() || (flowControl().holdsMemory() && !call.isReady());
  }

  /// A watch stream first gives up what it can. A stream that frees nothing is ended.
  @Override
  public long shed(long bytes) {
    long held = account.bytes();
    if (watch != null && !call.hasEnded()) {
      watch.stream().shed(bytes);
    }
    if (account.bytes() < held) {
      return held - account.bytes();
    }
    if (call.hasEndedUnread()) {
      call.disconnect();
    } else if (call.hasEnded()) {
      // The next flush closes it. To disconnect would end the connection's other calls too.
      return 0;
    } else {
      call.fail(RefusalReason.OPEN_CALLS.exception());
    }
    return held;
  }

  /// The stream ends with the error of a shutdown, after which clients resume on another member.
  @Override
  public void endIfMemberSheds() {
    if (control.shedding.refuses(call.operation())) {
      call.endForFailover(CallErrors.stopped());
    }
  }
}
