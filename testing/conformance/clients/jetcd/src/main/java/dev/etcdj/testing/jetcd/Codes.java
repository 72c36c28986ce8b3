package dev.etcdj.testing.jetcd;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseKeepAliveRequest;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// The client in Java for ../go/codes, whose client.go says what it is told and answers. Uses
/// jetcd's gRPC directly, because jetcd hides codes behind its own retries.
public final class Codes {
  private static final WatchRequest WATCH =
      WatchRequest.newBuilder()
          .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("y")))
          .build();

  private static volatile ManagedChannel channel;

  private Codes() {}

  public static void main(String[] arguments) throws IOException {
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      String[] words = line.split(" ");
      if (words[0].equals("open")) {
        open(words[1]);
      } else {
        put(Integer.parseInt(words[1]), Integer.parseInt(words[2]), Integer.parseInt(words[3]));
      }
    }
    System.exit(0);
  }

  private static void open(String address) {
    ManagedChannel left = channel;
    ManagedChannel opened =
        Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()).build();
    channel = opened;
    if (left != null) {
      left.shutdownNow();
    }
    CountDownLatch answered = new CountDownLatch(3);
    Metadata leader = new Metadata();
    leader.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    WatchGrpc.WatchStub watches = WatchGrpc.newStub(opened);
    watches.watch(new Call<>(opened, "watch", answered)).onNext(WATCH);
    watches
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(leader))
        .watch(new Call<>(opened, "leader-watch", answered))
        .onNext(WATCH);
    LeaseGrpc.newStub(opened)
        .leaseKeepAlive(new Call<>(opened, "keepalive", answered))
        .onNext(LeaseKeepAliveRequest.newBuilder().setID(1).build());
    Thread.ofVirtual()
        .start(
            () -> {
              try {
                answered.await();
                System.out.println("ready");
              } catch (InterruptedException e) {
                throw new IllegalStateException(e);
              }
            });
  }

  private static void put(int count, int bytes, int millis) {
    ManagedChannel from = channel;
    KVGrpc.KVStub stub = KVGrpc.newStub(from);
    PutRequest request =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("x"))
            .setValue(ByteString.copyFrom(new byte[bytes]))
            .build();
    for (int i = 0; i < count; i++) {
      (millis > 0 ? stub.withDeadlineAfter(millis, TimeUnit.MILLISECONDS) : stub)
          .put(request, new Call<>(from, "put", new CountDownLatch(1)));
    }
  }

  /// Tells how a call ended, unless its connection has been left.
  private record Call<T>(ManagedChannel from, String name, CountDownLatch answered)
      implements StreamObserver<T> {
    @Override
    public void onNext(T value) {
      answered.countDown();
    }

    @Override
    public void onError(Throwable failure) {
      tell(Status.fromThrowable(failure));
    }

    @Override
    public void onCompleted() {
      tell(Status.OK);
    }

    private void tell(Status status) {
      if (from == channel) {
        System.out.println(name + " " + status.getCode());
      }
    }
  }
}
