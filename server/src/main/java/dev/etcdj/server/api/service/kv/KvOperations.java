package dev.etcdj.server.api.service.kv;

import com.google.protobuf.ByteString;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.core.statemachine.auth.Permissions;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.core.statemachine.wire.Commands;
import dev.etcdj.core.statemachine.wire.PagedReplies;
import dev.etcdj.core.statemachine.wire.Replies;
import dev.etcdj.core.statemachine.wire.ResponseHeaders;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.PagedRange;
import dev.etcdj.mvcc.RangeView;
import dev.etcdj.mvcc.ReadTooLargeException;
import dev.etcdj.mvcc.TxnView;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.CompactionResponse;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.admission.Flow;
import dev.etcdj.server.api.pipeline.Access;
import dev.etcdj.server.api.pipeline.BigReads;
import dev.etcdj.server.api.pipeline.CallErrors;
import dev.etcdj.server.api.pipeline.ColdReads;
import dev.etcdj.server.api.pipeline.LearnerPolicy;
import dev.etcdj.server.api.pipeline.ProposedOperation;
import dev.etcdj.server.api.pipeline.ServiceContext;
import dev.etcdj.server.api.pipeline.StreamCall;
import dev.etcdj.server.api.pipeline.StreamHandler;
import dev.etcdj.server.api.pipeline.StreamOperation;
import dev.etcdj.server.api.pipeline.UnaryCall;
import dev.etcdj.server.api.pipeline.UnaryOperation;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// `etcdserverpb.KV`.
public final class KvOperations {
  private KvOperations() {}

  // ---- reads ------------------------------------------------------------------------------------

  /// Serves a read on the event loop, off it if it may wait for the disk, or else as a large one.
  ///
  /// @param isSmall gets whether the store may be cold
  private static void serve(
      ServiceContext context,
      UnaryCall<?> call,
      Predicate<Boolean> isSmall,
      Supplier<WireMessage> small,
      Runnable large) {
    Consumer<Supplier<WireMessage>> respond =
        read -> {
          if (!replied(call, read)) {
            large.run();
          }
        };
    boolean cold = context.mayBeCold();
    if (isSmall.test(cold)) {
      respond.accept(small);
    } else if (cold && isSmall.test(false)) {
      ColdReads reads = context.bigReads().coldReads();
      call.onClose(() -> reads.cancel(call));
      reads.submit(call, call.flow(), small, respond);
    } else {
      large.run();
    }
  }

  /// Responds with what `read` returns.
  ///
  /// @return false if the read was only estimated to be small, or should be sent in pieces
  private static boolean replied(UnaryCall<?> call, Supplier<WireMessage> read) {
    try {
      WireMessage response = read.get();
      int bytes = response.serializedSize();
      if (bytes > BigReads.PIECE_BYTES
          && response.keyCount() > 1
          && call.canPace()
          && !call.reserveIfPlentiful(bytes)) {
        return false;
      }
      call.reply(response);
      return true;
    } catch (ReadTooLargeException e) {
      return false;
    }
  }

  private static long smallReadBytes(ServiceContext context) {
    return Math.min(2 * ReadSize.SMALL_BYTES, context.readBytes());
  }

  private static long sortBytes(ServiceContext context) {
    return Math.max(context.readBytes(), context.admission().sortBytes());
  }

  private static EtcdException readTooLarge(ServiceContext context) {
    return RefusalReason.exceeds(
        "the read", "read", sortBytes(context) + " bytes", "set a limit, or read in key order");
  }

  public static final class Range extends UnaryOperation<RangeRequest> {
    private final ServiceContext context;

    public Range(ServiceContext context) {
      super(
          "etcdserverpb.KV/Range",
          RangeRequest.getDefaultInstance(),
          LearnerPolicy.SERIALIZABLE_ONLY);
      this.context = context;
    }

    @Override
    protected ByteString key(RangeRequest request) {
      return request.getKey();
    }

    @Override
    public Permission permission(RangeRequest request) {
      return new Permission.Read(request.getKey(), request.getRangeEnd());
    }

    @Override
    protected boolean isRepeatable(RangeRequest request) {
      return true;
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
    protected void read(UnaryCall<RangeRequest> call, AuthInfo who) {
      RangeQuery query = Commands.query(call.request());
      serve(
          context,
          call,
          cold -> ReadSize.isSmall(context.stores().kv(), query, cold),
          () -> read(query, who),
          () ->
              context
                  .bigReads()
                  .submit(
                      call, send -> readInPlace(query, who, send), () -> readInPages(query, who)));
    }

    private WireMessage read(RangeQuery query, AuthInfo who) {
      var result = context.stores().kv().range(query, smallReadBytes(context));
      Access.requireCurrent(who, context.stores());
      return new Replies.Range(context.headers().encode(result.revision()), result);
    }

    private void readInPlace(RangeQuery query, AuthInfo who, Consumer<WireMessage> send) {
      try (RangeView range = context.stores().kv().openRange(query, context.readBytes())) {
        Access.requireCurrent(who, context.stores());
        send.accept(new Replies.RangeInPlace(context.headers().encode(range.revision()), range));
      }
    }

    private PagedReplies.Reply readInPages(RangeQuery query, AuthInfo who) {
      try {
        PagedRange range = context.stores().kv().pageRange(query, sortBytes(context));
        Access.requireCurrent(who, context.stores());
        return PagedReplies.range(context.headers().encode(range.revision()), range);
      } catch (ReadTooLargeException e) {
        throw readTooLarge(context);
      }
    }
  }

  public static final class RangeStream extends StreamOperation<RangeRequest> {
    private final ServiceContext context;

    public RangeStream(ServiceContext context) {
      super(
          "etcdserverpb.KV/RangeStream",
          RangeRequest.getDefaultInstance(),
          LearnerPolicy.REFUSED,
          true);
      this.context = context;
    }

    @Override
    public Permission permission(RangeRequest request) {
      return new Permission.Read(request.getKey(), request.getRangeEnd());
    }

    @Override
    protected StreamHandler<RangeRequest> open(StreamCall call, Access access) {
      return new RangeStreamHandler(this, context, call, access);
    }
  }

  // ---- writes -----------------------------------------------------------------------------------

  /// What the store executes. Apply checks the permission.
  private abstract static class Write<Q extends com.google.protobuf.MessageLite>
      extends ProposedOperation<Q, ApplyResult.Executed> {
    final ServiceContext context;

    Write(String name, Q example, int field, ServiceContext context) {
      super(name, example, LearnerPolicy.REFUSED, field, ApplyResult.Executed.class);
      this.context = context;
    }

    /// Apply asks for it, unless nothing is proposed.
    @Override
    public final Permission permissionToBegin(Q request) {
      return route(request) == Route.PROPOSE ? Permission.NOTHING : permission(request);
    }

    @Override
    protected final void answer(UnaryCall<Q> call, ApplyResult.Executed result) {
      ResponseHeaders headers = context.headers();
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
    public Put(ServiceContext context) {
      super(
          "etcdserverpb.KV/Put",
          PutRequest.getDefaultInstance(),
          InternalRaftRequest.PUT_FIELD_NUMBER,
          context);
    }

    @Override
    protected ByteString key(PutRequest request) {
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
    protected long responseCost(PutRequest request, boolean readsStore) {
      return new ResponseCost(context, readsStore).of(request);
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
    public DeleteRange(ServiceContext context) {
      super(
          "etcdserverpb.KV/DeleteRange",
          DeleteRangeRequest.getDefaultInstance(),
          InternalRaftRequest.DELETE_RANGE_FIELD_NUMBER,
          context);
    }

    @Override
    protected ByteString key(DeleteRangeRequest request) {
      return request.getKey();
    }

    @Override
    public Permission permission(DeleteRangeRequest request) {
      return Permissions.of(Commands.delete(request));
    }

    @Override
    protected long responseCost(DeleteRangeRequest request, boolean readsStore) {
      return new ResponseCost(context, readsStore).of(request);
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

  /// Goes through the log unless it only reads.
  public static final class Txn extends Write<TxnRequest> {
    /// With so many operations it weighs no more than a put with a value of some length.
    private static final int FEW_OPS = 4;

    /// Request, command and result of one, measured with small keys and values.
    private static final long HEAP_BYTES_PER_OP = 512;

    public Txn(ServiceContext context) {
      super(
          "etcdserverpb.KV/Txn",
          TxnRequest.getDefaultInstance(),
          InternalRaftRequest.TXN_FIELD_NUMBER,
          context);
    }

    @Override
    protected ByteString key(TxnRequest request) {
      return Flow.keyOf(request);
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
    public long heapCost(TxnRequest request) {
      int ops = ops(request);
      return ops <= FEW_OPS ? 0 : ops * HEAP_BYTES_PER_OP;
    }

    private static int ops(TxnRequest request) {
      return request.getCompareCount()
          + ops(request.getSuccessList())
          + ops(request.getFailureList());
    }

    private static int ops(List<RequestOp> ops) {
      int count = ops.size();
      for (RequestOp op : ops) {
        if (op.hasRequestTxn()) {
          count += ops(op.getRequestTxn());
        }
      }
      return count;
    }

    @Override
    protected long responseCost(TxnRequest request, boolean readsStore) {
      return new ResponseCost(context, readsStore).of(request);
    }

    @Override
    protected boolean isRepeatable(TxnRequest request) {
      return onlyRanges(request);
    }

    @Override
    public void validate(TxnRequest request) {
      Validation.txn(request, context.limits().maxTxnOps());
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
    protected void read(UnaryCall<TxnRequest> call, AuthInfo who) {
      var txn = Commands.convert(call.request());
      KvStore kv = context.stores().kv();
      serve(
          context,
          call,
          cold -> ReadSize.isSmall(kv, txn, cold),
          () -> read(txn, who),
          () ->
              context
                  .bigReads()
                  .submit(call, send -> readInPlace(txn, who, send), () -> readInPages(txn, who)));
    }

    private WireMessage read(dev.etcdj.mvcc.txn.Txn txn, AuthInfo who) {
      OpResult.Nested result = context.stores().kv().readOnlyTxn(txn, smallReadBytes(context));
      Access.requireCurrent(who, context.stores());
      return new Replies.Txn(context.headers().encode(result.revision()), result);
    }

    private void readInPlace(dev.etcdj.mvcc.txn.Txn txn, AuthInfo who, Consumer<WireMessage> send) {
      try (TxnView result = context.stores().kv().openTxn(txn, context.readBytes())) {
        Access.requireCurrent(who, context.stores());
        send.accept(new Replies.Txn(context.headers().encode(result.revision()), result));
      }
    }

    private PagedReplies.Reply readInPages(dev.etcdj.mvcc.txn.Txn txn, AuthInfo who) {
      try {
        PagedRange.Txn result = context.stores().kv().pageTxn(txn, sortBytes(context));
        Access.requireCurrent(who, context.stores());
        return PagedReplies.txn(context.headers().encode(result.revision()), result);
      } catch (ReadTooLargeException e) {
        throw readTooLarge(context);
      }
    }

    /// KV-94.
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

    /// KV-94, KV-95.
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
    private final ServiceContext context;

    public Compact(ServiceContext context) {
      super(
          "etcdserverpb.KV/Compact",
          CompactionRequest.getDefaultInstance(),
          LearnerPolicy.REFUSED,
          InternalRaftRequest.COMPACTION_FIELD_NUMBER,
          ApplyResult.Compacted.class);
      this.context = context;
    }

    @Override
    public Permission permission(CompactionRequest request) {
      return Permission.ROOT;
    }

    @Override
    protected Command command(CompactionRequest request) {
      return new Command.Compact(request.getRevision());
    }

    @Override
    protected void answer(UnaryCall<CompactionRequest> call, ApplyResult.Compacted result) {
      if (!call.request().getPhysical()) {
        reply(call, result);
        return;
      }
      CompletableFuture<Void> done =
          result.physicalDone().thenCompose(_ -> context.stores().backend().commit());
      var _ =
          done.whenComplete(
              (_, failure) ->
                  call.loop()
                      .execute(
                          () -> {
                            if (failure == null) {
                              reply(call, result);
                            } else if (failure.getCause() instanceof EtcdException replaced) {
                              call.fail(replaced);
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
            CompactionResponse.newBuilder()
                .setHeader(context.headers().message(result.revision()))
                .build());
      }
    }
  }
}
