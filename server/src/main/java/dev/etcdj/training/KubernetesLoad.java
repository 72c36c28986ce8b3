package dev.etcdj.training;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.Compare;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.proto.etcdserverpb.WatchProgressRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.server.transport.tls.SelfSigned;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// The clients of [KubernetesTraining]. They send what kube-apiserver sends: transactions that
/// compare a revision, prefix watches with and without `prev_kv`, lists and compactions. Like
/// [TrainingLoad], they run in a process of their own.
final class KubernetesLoad {
  private enum Kind {
    PODS(10_000),
    LEASES(850),
    EVENTS(1_000);

    private final int valueBytes;

    Kind(int valueBytes) {
      this.valueBytes = valueBytes;
    }

    ByteString key(String name) {
      return ByteString.copyFromUtf8("/registry/" + this + "/" + name);
    }
  }

  /// Bounds the disk space on a fast machine.
  private static final int MAX_WRITES = 30_000;

  private static final int WRITERS_PER_CONNECTION = 4;
  private static final int WRITES_PER_OBJECT = 7;
  private static final int PREV_KV_EVERY = 3;
  private static final int CONFLICT_EVERY = 50;
  private static final int READ_EVERY = 8;
  private static final int FAILURE_EVERY = 4;
  private static final int ENCRYPTED_EVERY = 10;
  private static final int CHANGED_BYTES = 100;
  private static final int PAGE_KEYS = 200;
  private static final long LEASE = 1;

  private final List<StreamObserver<WatchRequest>> watches = new ArrayList<>();
  private final CountDownLatch writesLeft = new CountDownLatch(MAX_WRITES);
  private final AtomicLong objects = new AtomicLong();

  private KubernetesLoad() {}

  /// Writes the certificate, begins when its standard input ends, and fails if no write succeeds.
  ///
  /// @param arguments the folder for the certificate, the duration, and the members' client URLs
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path folder = Path.of(arguments[0]);
    TrainingLoad.prepare(folder);
    File certificate = folder.resolve(SelfSigned.CERTIFICATE).toFile();
    ChannelCredentials credentials =
        TlsChannelCredentials.newBuilder()
            .keyManager(certificate, folder.resolve(SelfSigned.KEY).toFile())
            .trustManager(certificate)
            .build();
    Channel first = connect(arguments[2], credentials);
    var _ = System.in.read();
    var _ =
        LeaseGrpc.newBlockingStub(first)
            .leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(600).build());
    KubernetesLoad load = new KubernetesLoad();
    for (String url : List.of(arguments).subList(2, arguments.length)) {
      for (Kind kind : Kind.values()) {
        load.start(connect(url, credentials), kind);
      }
    }
    Thread.startVirtualThread(() -> load.listAndCompact(first));
    var _ = load.writesLeft.await(Duration.parse(arguments[1]).toMillis(), TimeUnit.MILLISECONDS);
    System.exit(load.writesLeft.getCount() < MAX_WRITES ? 0 : 1);
  }

  private static Channel connect(String url, ChannelCredentials credentials) {
    return NettyChannelBuilder.forTarget(URI.create(url).getAuthority(), credentials)
        .proxyDetector(_ -> null)
        .directExecutor()
        .maxInboundMessageSize(Integer.MAX_VALUE)
        .build();
  }

  private static KVGrpc.KVBlockingStub kv(Channel channel) {
    return KVGrpc.newBlockingStub(channel)
        .withWaitForReady()
        .withDeadlineAfter(1, TimeUnit.MINUTES);
  }

  private void start(Channel channel, Kind kind) {
    if (kind != Kind.EVENTS) {
      WatchCreateRequest.Builder create =
          WatchCreateRequest.newBuilder()
              .setKey(kind.key(""))
              .setRangeEnd(kind.key("~"))
              .setPrevKv(watches.size() % PREV_KV_EVERY == 0)
              .setProgressNotify(true);
      watches.add(WatchGrpc.newStub(channel).watch(new TrainingLoad.Ignore<>()));
      watches.getLast().onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
    }
    for (int i = 0; i < WRITERS_PER_CONNECTION; i++) {
      Thread.startVirtualThread(
          () -> {
            while (writesLeft.getCount() > 0) {
              TrainingLoad.attempt(() -> writeObject(channel, kind, objects.incrementAndGet()));
            }
          });
    }
  }

  /// Creates an object, updates it unless it is an event, and deletes every other pod.
  private void writeObject(Channel channel, Kind kind, long number) {
    Random random = new Random(number);
    ByteString key = kind.key("default/" + Long.toHexString(random.nextLong()));
    long revision = 0;
    for (int left = kind == Kind.EVENTS ? 1 : WRITES_PER_OBJECT; left > 0; left--) {
      RequestOp.Builder write = RequestOp.newBuilder();
      if (kind == Kind.PODS && left == 1 && random.nextBoolean()) {
        write.setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key));
      } else {
        write.setRequestPut(
            PutRequest.newBuilder()
                .setKey(key)
                .setValue(value(kind, random))
                .setLease(kind == Kind.EVENTS ? LEASE : 0));
      }
      if (random.nextInt(CONFLICT_EVERY) == 0) {
        var _ = kv(channel).txn(txn(key, revision + 1, write));
      }
      if (random.nextInt(FAILURE_EVERY) == 0) {
        // The error for an empty key is sent by the same code as a refusal in an overload.
        TrainingLoad.attempt(() -> kv(channel).txn(txn(ByteString.EMPTY, 0, write)));
      }
      revision = kv(channel).txn(txn(key, revision, write)).getHeader().getRevision();
      writesLeft.countDown();
      if (random.nextInt(READ_EVERY) == 0) {
        var _ = kv(channel).range(RangeRequest.newBuilder().setKey(key).build());
      }
    }
  }

  private static TxnRequest txn(ByteString key, long revision, RequestOp.Builder write) {
    TxnRequest.Builder txn =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setTarget(Compare.CompareTarget.MOD)
                    .setKey(key)
                    .setModRevision(revision))
            .addSuccess(write);
    if (revision > 0) {
      txn.addFailure(RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(key)));
    }
    return txn.build();
  }

  /// Most values compress well. The others stand for encrypted secrets.
  private static ByteString value(Kind kind, Random random) {
    byte[] changed =
        new byte[random.nextInt(ENCRYPTED_EVERY) == 0 ? kind.valueBytes : CHANGED_BYTES];
    random.nextBytes(changed);
    return ByteString.copyFrom(Arrays.copyOf(changed, kind.valueBytes));
  }

  private void listAndCompact(Channel channel) {
    RangeRequest page =
        RangeRequest.newBuilder()
            .setKey(Kind.PODS.key(""))
            .setRangeEnd(Kind.PODS.key("~"))
            .setLimit(PAGE_KEYS)
            .build();
    WatchRequest progress =
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();
    while (!Uninterruptibles.awaitUninterruptibly(writesLeft, 1, TimeUnit.SECONDS)) {
      watches.forEach(watch -> watch.onNext(progress));
      TrainingLoad.attempt(
          () -> {
            long revision = kv(channel).range(page).getHeader().getRevision();
            var _ =
                kv(channel)
                    .compact(CompactionRequest.newBuilder().setRevision(revision / 2).build());
          });
    }
  }
}
