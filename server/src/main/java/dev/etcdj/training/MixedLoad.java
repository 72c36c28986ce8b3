package dev.etcdj.training;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.Compare;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.HashKVRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseLeasesRequest;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeRequest;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.WatchCancelRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.proto.etcdserverpb.WatchProgressRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;

/// The part of [TrainingLoad] that sends each common form of request once. A member would otherwise
/// load their classes and link their lambdas on an event loop or the apply thread, while all other
/// requests wait.
final class MixedLoad {
  private static final ByteString KEY = ByteString.copyFromUtf8("/mixed/key");
  private static final ByteString END = ByteString.copyFromUtf8("/mixed0");
  private static final int LARGE_VALUE_BYTES = 300_000;
  private static final long UNKNOWN_LEASE = 404;

  private final Channel channel;
  private final KVGrpc.KVBlockingStub kv;

  private MixedLoad(Channel member) {
    // etcd's Go client sends these headers.
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    headers.put(Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER), "3.7");
    channel =
        ClientInterceptors.intercept(member, MetadataUtils.newAttachHeadersInterceptor(headers));
    kv = KVGrpc.newBlockingStub(channel).withDeadlineAfter(1, TimeUnit.MINUTES);
  }

  static void run(Channel member) {
    MixedLoad load = new MixedLoad(member);
    List.<Runnable>of(load::leases, load::ranges, load::transactions, load::watches, load::status)
        .forEach(TrainingLoad::attempt);
  }

  /// The first lease is left to expire.
  private void leases() {
    LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(channel);
    long expiring = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(1).build()).getID();
    TrainingLoad.attempt(() -> kv.put(put().setKey(END).setLease(expiring).build()));
    long granted = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build()).getID();
    StreamObserver<LeaseKeepAliveRequest> keepAlives =
        LeaseGrpc.newStub(channel).leaseKeepAlive(new TrainingLoad.Ignore<>());
    var _ = leases.leaseLeases(LeaseLeasesRequest.getDefaultInstance());
    for (long id : List.of(granted, UNKNOWN_LEASE)) {
      keepAlives.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
      TrainingLoad.attempt(() -> kv.put(put().setLease(id).build()));
      var _ =
          leases.leaseTimeToLive(
              LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build());
      TrainingLoad.attempt(
          () -> leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build()));
    }
    keepAlives.onError(new CancellationException());
  }

  private void ranges() {
    ByteString large = ByteString.copyFrom(new byte[LARGE_VALUE_BYTES]);
    long revision =
        kv.put(put().setKey(KEY.concat(KEY)).setValue(large).build()).getHeader().getRevision();
    var _ = kv.put(put().build());
    var _ = kv.range(range().setLimit(1).build());
    var _ = kv.range(range().setCountOnly(true).build());
    var _ = kv.range(range().setKeysOnly(true).setSerializable(true).build());
    var _ = kv.range(range().setRevision(revision).build());
    kv.rangeStream(range().build()).forEachRemaining(_ -> {});
    for (var target : EnumSet.complementOf(EnumSet.of(RangeRequest.SortTarget.UNRECOGNIZED))) {
      RangeRequest.Builder sorted =
          range().setSortTarget(target).setSortOrder(RangeRequest.SortOrder.DESCEND);
      var _ = kv.range(sorted.build());
      var _ = kv.range(sorted.setLimit(1).setMaxCreateRevision(revision).build());
    }
    TrainingLoad.attempt(() -> kv.range(range().setRevision(Long.MAX_VALUE).build()));
  }

  private void transactions() {
    RequestOp.Builder read = RequestOp.newBuilder().setRequestRange(range());
    for (var target : EnumSet.complementOf(EnumSet.of(Compare.CompareTarget.UNRECOGNIZED))) {
      Compare.Builder compare = Compare.newBuilder().setKey(KEY).setTarget(target);
      var _ = kv.txn(TxnRequest.newBuilder().addCompare(compare).addFailure(read).build());
    }
    DeleteRangeRequest.Builder delete = DeleteRangeRequest.newBuilder().setPrevKv(true);
    TxnRequest.Builder writes =
        TxnRequest.newBuilder()
            .addSuccess(read)
            .addSuccess(RequestOp.newBuilder().setRequestPut(put().setIgnoreValue(true)))
            .addSuccess(
                RequestOp.newBuilder().setRequestDeleteRange(delete.setKey(KEY.concat(END))));
    var _ = kv.txn(writes.build());
    var _ =
        kv.txn(
            TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestTxn(writes))
                .build());
    var _ = kv.deleteRange(delete.setKey(KEY).setRangeEnd(END).build());
  }

  /// One watcher starts in the history, and one before the compacted revision.
  private void watches() {
    long revision = kv.put(put().build()).getHeader().getRevision();
    var _ = kv.compact(CompactionRequest.newBuilder().setRevision(revision - 2).build());
    StreamObserver<WatchRequest> stream =
        WatchGrpc.newStub(channel).watch(new TrainingLoad.Ignore<>());
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder().setKey(KEY).setRangeEnd(END).setPrevKv(true);
    WatchRequest.Builder request = WatchRequest.newBuilder();
    stream.onNext(request.setCreateRequest(create.setStartRevision(revision - 1)).build());
    create.addFilters(WatchCreateRequest.FilterType.NOPUT);
    stream.onNext(request.setCreateRequest(create.setStartRevision(1)).build());
    var _ = kv.put(put().build());
    stream.onNext(request.setProgressRequest(WatchProgressRequest.getDefaultInstance()).build());
    stream.onNext(request.setCancelRequest(WatchCancelRequest.getDefaultInstance()).build());
    TrainingLoad.attempt(() -> kv.range(range().setRevision(1).build()));
    stream.onError(new CancellationException());
  }

  private void status() {
    var _ =
        ClusterGrpc.newBlockingStub(channel)
            .memberList(MemberListRequest.newBuilder().setLinearizable(true).build());
    MaintenanceGrpc.MaintenanceBlockingStub maintenance = MaintenanceGrpc.newBlockingStub(channel);
    var _ = maintenance.alarm(AlarmRequest.getDefaultInstance());
    var _ = maintenance.hashKV(HashKVRequest.getDefaultInstance());
  }

  private static PutRequest.Builder put() {
    return PutRequest.newBuilder().setKey(KEY).setPrevKv(true);
  }

  private static RangeRequest.Builder range() {
    return RangeRequest.newBuilder().setKey(KEY).setRangeEnd(END);
  }
}
