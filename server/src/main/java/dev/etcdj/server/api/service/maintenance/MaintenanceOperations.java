package dev.etcdj.server.api.service.maintenance;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.pipeline.Access;
import dev.etcdj.core.pipeline.CallErrors;
import dev.etcdj.core.pipeline.LearnerPolicy;
import dev.etcdj.core.pipeline.ProposedOperation;
import dev.etcdj.core.pipeline.StreamCall;
import dev.etcdj.core.pipeline.StreamHandler;
import dev.etcdj.core.pipeline.StreamOperation;
import dev.etcdj.core.pipeline.UnaryCall;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.snapshot.SnapshotSource;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.core.statemachine.space.StoreSpace;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.core.statemachine.wire.ResponseHeaders;
import dev.etcdj.mvcc.HashResult;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AlarmResponse;
import dev.etcdj.proto.etcdserverpb.DefragmentRequest;
import dev.etcdj.proto.etcdserverpb.DefragmentResponse;
import dev.etcdj.proto.etcdserverpb.HashKVRequest;
import dev.etcdj.proto.etcdserverpb.HashKVResponse;
import dev.etcdj.proto.etcdserverpb.HashRequest;
import dev.etcdj.proto.etcdserverpb.HashResponse;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.SnapshotRequest;
import dev.etcdj.proto.etcdserverpb.StatusRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.admission.WorkerThreads;
import dev.etcdj.server.durable.defrag.Defragmentation;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// `etcdserverpb.Maintenance`: Status, alarms, hashes and backups.
public final class MaintenanceOperations {
  private MaintenanceOperations() {}

  public static final class Status extends UnaryOperation<StatusRequest> {
    private final StatusReporter reporter;

    public Status(StatusReporter reporter) {
      super(
          "etcdserverpb.Maintenance/Status",
          StatusRequest.getDefaultInstance(),
          LearnerPolicy.SERVED);
      this.reporter = reporter;
    }

    @Override
    public Permission permission(StatusRequest request) {
      return Permission.ANY_USER;
    }

    @Override
    public Route route(StatusRequest request) {
      return Route.READ_SERIALIZABLE;
    }

    @Override
    protected void read(UnaryCall<StatusRequest> call) {
      // The status lists the alarms.
      call.replyWhenReserved(reporter::status);
    }
  }

  /// MAINT-12. Walks the whole store on a thread of its own. Beyond the limit a call is
  /// refused with "too many requests".
  public static final class HashKv extends UnaryOperation<HashKVRequest> {

    /// Each walks the whole history.
    private final MaintenanceQueue queue = new MaintenanceQueue(4);

    private final ReplicatedState state;
    private final ResponseHeaders headers;

    public HashKv(ReplicatedState state, ResponseHeaders headers) {
      super(
          "etcdserverpb.Maintenance/HashKV",
          HashKVRequest.getDefaultInstance(),
          LearnerPolicy.REFUSED);
      this.state = state;
      this.headers = headers;
    }

    @Override
    public Permission permission(HashKVRequest request) {
      return Permission.ROOT;
    }

    @Override
    public Route route(HashKVRequest request) {
      return Route.READ_SERIALIZABLE;
    }

    @Override
    protected void read(UnaryCall<HashKVRequest> call) {
      long revision = call.request().getRevision();
      queue.begin(call, () -> WorkerThreads.start("hash-kv", () -> hash(call, revision)));
    }

    private void hash(UnaryCall<HashKVRequest> call, long revision) {
      try {
        HashResult hash = state.kv().hash(revision);
        call.loop().execute(() -> call.reply(answer(hash)));
      } catch (RuntimeException e) {
        call.loop().execute(() -> CallErrors.failCall(call, name(), e));
      } finally {
        queue.end();
      }
    }

    private HashKVResponse answer(HashResult hash) {
      return HashKVResponse.newBuilder()
          .setHeader(headers.message(hash.currentRevision()))
          .setHash(hash.hash())
          .setCompactRevision(hash.compactRevision())
          .setHashRevision(hash.hashRevision())
          .build();
    }
  }

  /// MAINT-15..20.
  public static final class Snapshot extends StreamOperation<SnapshotRequest> {

    /// Each needs up to the size of the store on the disk if its client is slow.
    final MaintenanceQueue queue = new MaintenanceQueue(4);

    /// Paused backups that have left the queue. Each may need a file as large as the store.
    final Semaphore paused = new Semaphore(8);

    final Supplier<CompletableFuture<SnapshotSource>> snapshots;
    final StoreSpace space;
    final Timers timers;
    private final StatusReporter reporter;

    public Snapshot(
        Supplier<CompletableFuture<SnapshotSource>> snapshots,
        StoreSpace space,
        Timers timers,
        StatusReporter reporter) {
      super(
          "etcdserverpb.Maintenance/Snapshot",
          SnapshotRequest.getDefaultInstance(),
          LearnerPolicy.SERVED,
          true);
      this.snapshots = snapshots;
      this.space = space;
      this.timers = timers;
      this.reporter = reporter;
    }

    @Override
    public Permission permission(SnapshotRequest request) {
      return Permission.ROOT;
    }

    @Override
    protected StreamHandler<SnapshotRequest> open(StreamCall call, Access access) {
      return new SnapshotHandler(this, reporter.storageVersion(), call, access);
    }
  }

  /// MAINT-10, MAINT-11. One at a time: it holds a view of the store for the whole walk.
  public static final class Hash extends UnaryOperation<HashRequest> {
    /// It holds a read transaction while it walks the whole store.
    private final MaintenanceQueue queue = new MaintenanceQueue(1);

    private final ReplicatedState state;
    private final ResponseHeaders headers;

    public Hash(ReplicatedState state, ResponseHeaders headers) {
      super(
          "etcdserverpb.Maintenance/Hash", HashRequest.getDefaultInstance(), LearnerPolicy.REFUSED);
      this.state = state;
      this.headers = headers;
    }

    @Override
    public Permission permission(HashRequest request) {
      return Permission.ROOT;
    }

    @Override
    public Route route(HashRequest request) {
      return Route.READ_SERIALIZABLE;
    }

    @Override
    protected void read(UnaryCall<HashRequest> call) {
      queue.begin(call, () -> WorkerThreads.start("hash", () -> hash(call)));
    }

    private void hash(UnaryCall<HashRequest> call) {
      try {
        long revision = state.kv().revision();
        HashResponse answer =
            HashResponse.newBuilder()
                .setHeader(headers.message(revision))
                .setHash(state.kv().hashAll())
                .build();
        call.loop().execute(() -> call.reply(answer));
      } catch (RuntimeException e) {
        call.loop().execute(() -> CallErrors.failCall(call, name(), e));
      } finally {
        queue.end();
      }
    }
  }

  /// MAINT-1..7.
  public static final class Defragment extends UnaryOperation<DefragmentRequest> {
    private static final Logger LOG = LoggerFactory.getLogger(Defragment.class);

    /// It needs the size of the store on the disk.
    private final MaintenanceQueue queue = new MaintenanceQueue(1);

    private final Defragmentation defragmentation;

    public Defragment(Defragmentation defragmentation) {
      super(
          "etcdserverpb.Maintenance/Defragment",
          DefragmentRequest.getDefaultInstance(),
          LearnerPolicy.REFUSED);
      this.defragmentation = defragmentation;
    }

    @Override
    public Permission permission(DefragmentRequest request) {
      return Permission.ROOT;
    }

    @Override
    public Route route(DefragmentRequest request) {
      return Route.READ_SERIALIZABLE;
    }

    @Override
    protected void read(UnaryCall<DefragmentRequest> call) {
      Runnable work = defragmentation.request();
      queue.begin(call, () -> WorkerThreads.start("defragment", () -> defragment(call, work)));
    }

    private void defragment(UnaryCall<DefragmentRequest> call, Runnable work) {
      try {
        LOG.info("starting defragment");
        work.run();
        LOG.info("finished defragment");
        call.loop().execute(() -> call.reply(DefragmentResponse.getDefaultInstance()));
      } catch (StorageException e) {
        String reason = String.valueOf(e.getMessage());
        call.failed(new EtcdException(RpcError.Code.UNKNOWN, reason));
      } catch (RuntimeException e) {
        call.loop().execute(() -> CallErrors.failCall(call, name(), e));
      } finally {
        queue.end();
      }
    }
  }

  public static final class Alarm extends ProposedOperation<AlarmRequest, ApplyResult.Alarms> {
    private final ResponseHeaders headers;

    public Alarm(ResponseHeaders headers) {
      super(
          "etcdserverpb.Maintenance/Alarm",
          AlarmRequest.getDefaultInstance(),
          LearnerPolicy.REFUSED,
          InternalRaftRequest.ALARM_FIELD_NUMBER,
          ApplyResult.Alarms.class);
      this.headers = headers;
    }

    @Override
    public Permission permission(AlarmRequest request) {
      boolean asks = request.getAction() == AlarmRequest.AlarmAction.GET;
      return asks ? Permission.ANY_USER : Permission.ROOT;
    }

    /// Looks at the action only now: who may not ask is not told what is wrong with it.
    @Override
    protected AlarmRequest body(UnaryCall<AlarmRequest> call) {
      if (call.request().getAction() == AlarmRequest.AlarmAction.UNRECOGNIZED) {
        throw new EtcdException(RpcError.Code.INVALID_ARGUMENT, "etcdserver: unknown alarm action");
      }
      return call.request();
    }

    @Override
    protected void respond(UnaryCall<AlarmRequest> call, ApplyResult.Alarms result) {
      call.replyWhenReserved(
          () ->
              AlarmResponse.newBuilder()
                  .setHeader(headers.message(result.revision()))
                  .addAllAlarms(result.alarms())
                  .build());
    }
  }
}
