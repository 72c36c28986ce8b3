package dev.etcdj.core.pipeline;

import com.google.protobuf.ByteString;
import dev.etcdj.core.consensus.propose.Proposal;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.mvcc.txn.RangeResult;
import dev.etcdj.mvcc.watch.WatchHub;
import dev.etcdj.mvcc.watch.WatchStream;
import dev.etcdj.proto.status.EtcdException;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// An [OverloadPolicy] that limits nothing. It admits every call, does not track memory, and reads
/// the store on the call's event loop. A request can still be refused when one of the bounded
/// queues in `core` is full, such as the queue of proposals.
public final class AdmitAll implements OverloadPolicy {
  @Override
  public UnaryPermit acquire(UnaryLifecycle<?> call) {
    return new Unary(call);
  }

  @Override
  public StreamPermit acquire(StreamLifecycle<?> call) {
    return new Stream(call.loop());
  }

  @Override
  public EtcdException onError(EtcdException error) {
    return error;
  }

  private record Unary(UnaryLifecycle<?> call) implements UnaryPermit {
    @Override
    public void checkServing() {}

    @Override
    public void checkServingWhenFull() {}

    @Override
    public boolean admitRequest(int requestBytes, boolean dependsOnApply) {
      return true;
    }

    @Override
    public boolean admitWrite() {
      return true;
    }

    @Override
    public void chargeQuotas(AuthInfo principal) {}

    @Override
    public void execute(StoreRead read) {
      call.reply(read.copy(call.principal(), Long.MAX_VALUE));
    }

    @Override
    public ResponseMemory responseMemory() {
      return ResponseMemory.UNLIMITED;
    }

    @Override
    public boolean admitResponse(int responseBytes) {
      return true;
    }

    @Override
    public boolean awaitsResult() {
      return false;
    }

    @Override
    public void onResult(ApplyResult result, @Nullable Proposal proposal) {}

    @Override
    public void onWithdrawn() {}

    @Override
    public void release() {}
  }

  private record Stream(CallExecutor loop) implements StreamPermit, FlowControl {
    @Override
    public void checkServing() {}

    @Override
    public boolean tryAcquire(long bytes) {
      return true;
    }

    @Override
    public boolean tryAcquireSpare(long bytes) {
      return true;
    }

    @Override
    public void release(long bytes) {}

    @Override
    public void release() {}

    @Override
    public FlowControl flowControl() {
      return this;
    }

    @Override
    public void setKey(ByteString key) {}

    @Override
    public void enqueueBackground(Runnable task) {
      loop.enqueueBackground(task);
    }

    @Override
    public void readChunk(LongFunction<RangeResult> read, Consumer<RangeResult> then) {
      then.accept(read.apply(Long.MAX_VALUE));
    }

    @Override
    public WatchFlowControl openWatch(WatchHub hub, Runnable wake) {
      WatchStream stream = hub.openStream(wake);
      return () -> stream;
    }

    @Override
    public boolean reserve(long bytes) {
      return true;
    }

    @Override
    public void releaseUnused() {}

    @Override
    public boolean mayBatch() {
      return true;
    }

    @Override
    public void beforeWrite(int bytes) {}

    @Override
    public void afterWrite() {}

    @Override
    public void onDrained() {}
  }
}
