package dev.etcdj.training;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.Compare;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeRequest;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.MoveLeaderRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.SnapshotRequest;
import dev.etcdj.proto.etcdserverpb.StatusRequest;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.server.transport.tls.SelfSigned;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/// The clients of [ServerAotTraining]. They have a process of their own, because the cache would
/// otherwise learn their classes, and their way through the code that they share with a server.
final class TrainingLoad {
  /// Printed when the member's certificate is there. Were the code that makes it in the cache, each
  /// start would check the signatures of its library's jars.
  static final String CERTIFIED = "certified";

  /// Printed after the load. The clients stay until their input ends, to see a member leave.
  static final String LOADED = "loaded";

  private static final int IN_FLIGHT = 64;
  private static final int ROUNDS = 3;
  private static final int KEYS = 2_000;
  private static final int WATCHERS = 100;
  private static final long LEASE = 7;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[256]);

  private final ManagedChannel channel;
  private final KVGrpc.KVFutureStub kv;

  private TrainingLoad(String url) {
    ChannelCredentials credentials =
        url.startsWith("https")
            // A member on this host, with the certificate that was just made.
            ? TlsChannelCredentials.newBuilder()
                .trustManager(InsecureTrustManagerFactory.INSTANCE.getTrustManagers())
                .build()
            : InsecureChannelCredentials.create();
    this.channel =
        NettyChannelBuilder.forTarget(URI.create(url).getAuthority(), credentials).build();
    this.kv = KVGrpc.newFutureStub(channel).withWaitForReady();
  }

  /// @param arguments the folder for a certificate; the URLs of a lone member, plain and with TLS;
  ///     those of the members of a cluster
  public static void main(String[] arguments) throws Exception {
    prepare(Path.of(arguments[0]));
    String[] urls = Arrays.copyOfRange(arguments, 1, arguments.length);
    new TrainingLoad(urls[0]).useEverything();
    new TrainingLoad(urls[1]).putAndGet(IN_FLIGHT);
    for (String path : List.of("/health", "/readyz", "/version", "/metrics")) {
      probe(urls[0] + path);
    }
    GatewayLoad.run(urls[0]);
    List<TrainingLoad> members = new ArrayList<>();
    for (int at = 2; at < urls.length; at++) {
      members.add(new TrainingLoad(urls[at]));
    }
    for (TrainingLoad next : members) {
      for (TrainingLoad member : members) {
        member.putAndGet(KEYS / 4);
        member.handOverTo(next);
      }
    }
    for (TrainingLoad member : members) {
      MixedLoad.run(member.channel);
      WatchGrpc.newStub(member.channel).watch(new Ignore<>()).onNext(watchOf(key(0), key(1)));
      member.putOneByOne();
      member.keepAlive(
          LeaseGrpc.newBlockingStub(member.channel)
              .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
              .getID());
    }
    for (int at = 2; at < urls.length; at++) {
      probe(urls[at] + "/health");
    }
    System.out.println(LOADED);
    var _ = System.in.read();
    System.exit(0);
  }

  /// Makes this process exit with its parent, and writes the members' certificate into `folder`.
  static void prepare(Path folder) throws IOException {
    ProcessHandle.current()
        .parent()
        .ifPresent(trainee -> trainee.onExit().thenRun(() -> System.exit(1)));
    SelfSigned.ensure(folder, List.of("127.0.0.1"), 1, Instant.now());
    System.out.println(CERTIFIED);
  }

  /// Its connection stays open, so that a member that ends has one to close.
  private static void probe(String url) throws IOException {
    URLConnection probe = URI.create(url).toURL().openConnection(Proxy.NO_PROXY);
    probe.setRequestProperty("Accept-Encoding", "gzip");
    try (InputStream answer = probe.getInputStream()) {
      var _ = answer.readAllBytes();
    }
  }

  private void keepAlive(long lease) {
    StreamObserver<LeaseKeepAliveRequest> stream =
        LeaseGrpc.newStub(channel).leaseKeepAlive(new Ignore<>());
    for (int i = 0; i < KEYS; i++) {
      stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
    }
    stream.onCompleted();
  }

  private void useEverything() throws InterruptedException {
    putAndGet(KEYS);
    StreamObserver<WatchRequest> watch = WatchGrpc.newStub(channel).watch(new Ignore<>());
    watch.onNext(watchOf(key(0), key(KEYS / 2)));
    for (int i = 0; i < WATCHERS; i++) {
      watch.onNext(watchOf(key(0), ByteString.EMPTY));
    }
    LeaseGrpc.LeaseFutureStub leases = LeaseGrpc.newFutureStub(channel);
    each(
        1, _ -> leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(600).build()));
    for (int round = 0; round < ROUNDS; round++) {
      putAndGet(KEYS);
      each(KEYS / 2, i -> kv.range(get(i).setSerializable(true).build()));
      each(KEYS / 2, i -> kv.withDeadlineAfter(1, TimeUnit.MINUTES).txn(txn(i % (KEYS / 4))));
      each(20, _ -> kv.put(put(0).toBuilder().setLease(LEASE).build()));
      each(10, _ -> kv.range(page()));
      each(4, _ -> kv.range(page().toBuilder().clearLimit().build()));
      keepAlive(LEASE);
    }
    each(
        KEYS,
        i ->
            leases.leaseGrant(
                LeaseGrantRequest.newBuilder().setID(LEASE + 1 + i).setTTL(600).build()));
    each(2 * KEYS, i -> kv.put(put(i).toBuilder().setLease(LEASE + Math.min(i, KEYS - 1)).build()));
    each(KEYS, i -> leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(LEASE + i).build()));
    each(1, _ -> kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(key(1)).build()));
    MaintenanceGrpc.newBlockingStub(channel)
        .snapshot(SnapshotRequest.getDefaultInstance())
        .forEachRemaining(_ -> {});
    each(1, _ -> kv.compact(CompactionRequest.newBuilder().setRevision(4 * KEYS).build()));
    watch.onCompleted();
  }

  private void putAndGet(int keys) throws InterruptedException {
    each(keys, i -> kv.put(put(i)));
    each(keys, i -> kv.range(get(i).build()));
  }

  /// What runs once for a batch is hot only when the batches are small.
  private void putOneByOne() throws InterruptedException {
    for (int i = 0; i < KEYS / 10; i++) {
      each(1, at -> kv.withDeadlineAfter(1, TimeUnit.MINUTES).put(put(at)));
    }
  }

  /// A member that does not lead refuses.
  private void handOverTo(TrainingLoad next) throws InterruptedException {
    long id =
        MaintenanceGrpc.newBlockingStub(next.channel)
            .status(StatusRequest.getDefaultInstance())
            .getHeader()
            .getMemberId();
    MoveLeaderRequest request = MoveLeaderRequest.newBuilder().setTargetID(id).build();
    each(1, _ -> MaintenanceGrpc.newFutureStub(channel).moveLeader(request));
  }

  private static WatchRequest watchOf(ByteString from, ByteString to) {
    return WatchRequest.newBuilder()
        .setCreateRequest(WatchCreateRequest.newBuilder().setKey(from).setRangeEnd(to))
        .build();
  }

  private static RangeRequest.Builder get(int i) {
    return RangeRequest.newBuilder().setKey(key(i));
  }

  private static ByteString key(int i) {
    return ByteString.copyFromUtf8("k/%030d".formatted(i));
  }

  private static PutRequest put(int i) {
    return PutRequest.newBuilder().setKey(key(i)).setValue(VALUE).build();
  }

  private static TxnRequest txn(int i) {
    TxnRequest.Builder txn =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setTarget(Compare.CompareTarget.VERSION)
                    .setResult(Compare.CompareResult.GREATER)
                    .setKey(key(i))
                    .setVersion(0));
    for (int j = 0; j < 4; j++) {
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put(4 * i + j)));
    }
    return txn.build();
  }

  private static RangeRequest page() {
    return RangeRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("k"))
        .setRangeEnd(ByteString.copyFromUtf8("l"))
        .setLimit(1_000)
        .build();
  }

  private static void each(int count, IntFunction<ListenableFuture<?>> call)
      throws InterruptedException {
    Semaphore free = new Semaphore(IN_FLIGHT);
    for (int i = 0; i < count; i++) {
      free.acquire();
      call.apply(i).addListener(free::release, MoreExecutors.directExecutor());
    }
    free.acquire(IN_FLIGHT);
  }

  static void attempt(Runnable calls) {
    try {
      calls.run();
    } catch (StatusRuntimeException _) {
      // Members on a slow machine refuse calls or change their leader, which trains them too.
    }
  }

  static final class Ignore<T> implements StreamObserver<T> {
    @Override
    public void onNext(T message) {}

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }
}
