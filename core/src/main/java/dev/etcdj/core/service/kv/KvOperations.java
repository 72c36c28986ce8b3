package dev.etcdj.core.service.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.read.LinearizableReads;
import dev.etcdj.core.pipeline.Access;
import dev.etcdj.core.pipeline.CallErrors;
import dev.etcdj.core.pipeline.LearnerPolicy;
import dev.etcdj.core.pipeline.ProposedOperation;
import dev.etcdj.core.pipeline.StoreRead;
import dev.etcdj.core.pipeline.StreamCall;
import dev.etcdj.core.pipeline.StreamHandler;
import dev.etcdj.core.pipeline.StreamOperation;
import dev.etcdj.core.pipeline.UnaryCall;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.core.statemachine.auth.Permissions;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.core.statemachine.wire.Commands;
import dev.etcdj.core.statemachine.wire.Replies;
import dev.etcdj.core.statemachine.wire.ResponseHeaders;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.CompactionResponse;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.status.EtcdException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// The RPCs of the service `etcdserverpb.KV`.
public final class KvOperations {
  private KvOperations() {}

  // ---- reads ------------------------------------------------------------------------------------

  public static final class Range extends UnaryOperation<RangeRequest> {
    private final ReplicatedState state;
    private final ResponseHeaders headers;

    public Range(ReplicatedState state, ResponseHeaders headers) {
      super(
          "etcdserverpb.KV/Range",
          RangeRequest.getDefaultInstance(),
          LearnerPolicy.SERIALIZABLE_ONLY);
      this.state = state;
      this.headers = headers;
    }

    @Override
    public ByteString key(RangeRequest request) {
      return request.getKey();
    }

    @Override
    public Permission permission(RangeRequest request) {
      return new Permission.Read(request.getKey(), request.getRangeEnd());
    }

    @Override
    public void validate(RangeRequest request) {
      Validation.range(request);
    }

    @Override
    public Route route(RangeRequest request) {
      return request.getSerializable() ? Route.READ_SERIALIZABLE : Route.READ_LINEARIZABLE;
    }

    @Override
    protected void read(UnaryCall<RangeRequest> call) {
      call.read(new StoreRead.OfRange(state, headers, Commands.query(call.request())));
    }
  }

  public static final class RangeStream extends StreamOperation<RangeRequest> {
    final ReplicatedState state;
    final ResponseHeaders headers;
    final LinearizableReads readIndex;
    final int maxRequestBytes;

    public RangeStream(
        ReplicatedState state,
        ResponseHeaders headers,
        LinearizableReads readIndex,
        int maxRequestBytes) {
      super(
          "etcdserverpb.KV/RangeStream",
          RangeRequest.getDefaultInstance(),
          LearnerPolicy.REFUSED,
          true);
      this.state = state;
      this.headers = headers;
      this.readIndex = readIndex;
      this.maxRequestBytes = maxRequestBytes;
    }

    @Override
    public Permission permission(RangeRequest request) {
      return new Permission.Read(request.getKey(), request.getRangeEnd());
    }

    @Override
    protected StreamHandler<RangeRequest> open(StreamCall call, Access access) {
      return new RangeStreamHandler(this, call, access);
    }
  }

  // ---- writes -----------------------------------------------------------------------------------

  /// The base class of the writes that the MVCC store executes: `Put`, `DeleteRange` and `Txn`.
  private abstract static class Write<Q extends MessageLite>
      extends ProposedOperation<Q, ApplyResult.Executed> {
    final ResponseHeaders headers;

    Write(String name, Q requestPrototype, int field, ResponseHeaders headers) {
      super(name, requestPrototype, LearnerPolicy.REFUSED, field, ApplyResult.Executed.class);
      this.headers = headers;
    }

    /// Returns the permission to check before the request runs. A write needs none at this point,
    /// because the apply loop checks its permission. A read-only transaction never reaches the
    /// apply loop, so its full permission is returned.
    @Override
    public final Permission upfrontPermission(Q request) {
      return route(request) == Route.PROPOSE ? Permission.NOTHING : permission(request);
    }

    @Override
    protected final void respond(UnaryCall<Q> call, ApplyResult.Executed result) {
      call.reply(
          switch (result.result()) {
            case OpResult.Put put -> new Replies.Put(headers.encode(put.revision()), put.prevKv());
            case OpResult.DeleteRange delete ->
                new Replies.Delete(headers.encode(delete.revision()), delete);
            case OpResult.Nested txn -> new Replies.Txn(headers.encode(txn.revision()), txn);
            case OpResult.Range range ->
                new Replies.Range(headers.encode(range.result().revision()), range.result());
          });
    }
  }

  public static final class Put extends Write<PutRequest> {
    public Put(ResponseHeaders headers) {
      super(
          "etcdserverpb.KV/Put",
          PutRequest.getDefaultInstance(),
          InternalRaftRequest.PUT_FIELD_NUMBER,
          headers);
    }

    @Override
    public ByteString key(PutRequest request) {
      return request.getKey();
    }

    @Override
    public Permission permission(PutRequest request) {
      return Permissions.of(Commands.put(request));
    }

    @Override
    public long quotaCost(PutRequest request) {
      return Commands.cost(request);
    }

    @Override
    public void validate(PutRequest request) {
      Validation.put(request);
    }

    @Override
    protected Command command(PutRequest request) {
      return new Command.Put(Commands.put(request));
    }
  }

  public static final class DeleteRange extends Write<DeleteRangeRequest> {
    public DeleteRange(ResponseHeaders headers) {
      super(
          "etcdserverpb.KV/DeleteRange",
          DeleteRangeRequest.getDefaultInstance(),
          InternalRaftRequest.DELETE_RANGE_FIELD_NUMBER,
          headers);
    }

    @Override
    public ByteString key(DeleteRangeRequest request) {
      return request.getKey();
    }

    @Override
    public Permission permission(DeleteRangeRequest request) {
      return Permissions.of(Commands.delete(request));
    }

    @Override
    public void validate(DeleteRangeRequest request) {
      Validation.delete(request);
    }

    @Override
    protected Command command(DeleteRangeRequest request) {
      return new Command.DeleteRange(Commands.delete(request));
    }
  }

  /// The `Txn` RPC. A read-only transaction is served like a range. Any other transaction is
  /// proposed to Raft.
  public static final class Txn extends Write<TxnRequest> {
    private final ReplicatedState state;
    private final int maxTxnOps;

    public Txn(ReplicatedState state, ResponseHeaders headers, int maxTxnOps) {
      super(
          "etcdserverpb.KV/Txn",
          TxnRequest.getDefaultInstance(),
          InternalRaftRequest.TXN_FIELD_NUMBER,
          headers);
      this.state = state;
      this.maxTxnOps = maxTxnOps;
    }

    @Override
    public ByteString key(TxnRequest request) {
      return TxnKey.of(request);
    }

    @Override
    public Permission permission(TxnRequest request) {
      return Permissions.of(Commands.convert(request));
    }

    @Override
    public long quotaCost(TxnRequest request) {
      return Commands.cost(request);
    }

    @Override
    public void validate(TxnRequest request) {
      Validation.txn(request, maxTxnOps);
    }

    @Override
    public Route route(TxnRequest request) {
      if (!onlyRanges(request)) {
        return Route.PROPOSE;
      }
      return isSerializable(request) ? Route.READ_SERIALIZABLE : Route.READ_LINEARIZABLE;
    }

    @Override
    protected Command command(TxnRequest request) {
      return Commands.txn(request);
    }

    @Override
    protected void read(UnaryCall<TxnRequest> call) {
      call.read(new StoreRead.OfTxn(state, headers, Commands.convert(call.request())));
    }

    /// Whether the transaction is read-only: both branches contain only ranges, and no nested
    /// transaction (KV-94).
    private static boolean onlyRanges(TxnRequest request) {
      return onlyRanges(request.getSuccessList()) && onlyRanges(request.getFailureList());
    }

    private static boolean onlyRanges(List<RequestOp> ops) {
      for (RequestOp op : ops) {
        if (!op.hasRequestRange()) {
          return false;
        }
      }
      return true;
    }

    /// Whether a read-only transaction is serializable. It is serializable if every range request
    /// in both branches is serializable, or if both branches are empty (KV-94, KV-95).
    private static boolean isSerializable(TxnRequest request) {
      return isSerializable(request.getSuccessList()) && isSerializable(request.getFailureList());
    }

    private static boolean isSerializable(List<RequestOp> ops) {
      for (RequestOp op : ops) {
        if (!op.getRequestRange().getSerializable()) {
          return false;
        }
      }
      return true;
    }
  }

  public static final class Compact
      extends ProposedOperation<CompactionRequest, ApplyResult.Compacted> {
    private final ReplicatedState state;
    private final ResponseHeaders headers;

    public Compact(ReplicatedState state, ResponseHeaders headers) {
      super(
          "etcdserverpb.KV/Compact",
          CompactionRequest.getDefaultInstance(),
          LearnerPolicy.REFUSED,
          InternalRaftRequest.COMPACTION_FIELD_NUMBER,
          ApplyResult.Compacted.class);
      this.state = state;
      this.headers = headers;
    }

    @Override
    public Permission permission(CompactionRequest request) {
      return Permission.ROOT;
    }

    @Override
    protected Command command(CompactionRequest request) {
      return new Command.Compact(request.getRevision());
    }

    /// Responds immediately, unless the request sets `physical`. In that case the response waits
    /// until the old revisions are deleted and the backend has committed the deletion.
    @Override
    protected void respond(UnaryCall<CompactionRequest> call, ApplyResult.Compacted result) {
      if (!call.request().getPhysical()) {
        reply(call, result);
        return;
      }
      CompletableFuture<Void> done =
          result.physicalDone().thenCompose(_ -> state.backend().commit());
      var _ =
          done.whenComplete(
              (_, failure) ->
                  call.loop()
                      .execute(
                          () -> {
                            if (failure == null) {
                              reply(call, result);
                            } else if (failure.getCause() instanceof EtcdException storeReplaced) {
                              call.fail(storeReplaced);
                            } else {
                              call.fail(CallErrors.stopped());
                            }
                          }));
    }

    private void reply(UnaryCall<CompactionRequest> call, ApplyResult.Compacted result) {
      EtcdException refusal = result.refusal();
      if (refusal != null) {
        call.fail(refusal);
      } else {
        call.reply(
            CompactionResponse.newBuilder().setHeader(headers.message(result.revision())).build());
      }
    }
  }
}
