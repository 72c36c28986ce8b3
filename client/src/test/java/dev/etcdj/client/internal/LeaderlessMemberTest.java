package dev.etcdj.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.FaultyServer;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.client.transport.MessageLimits;
import dev.etcdj.client.transport.Pings;
import dev.etcdj.client.watch.Watcher;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.PutResponse;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import io.grpc.BindableService;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: calls and watches behind one address leave a member that has no leader, and only the
/// deadline ends the wait for one (WATCH-100). Method: a server on a real socket plays a load
/// balancer, whose first connection leads to a member that is cut off.
@Timeout(30)
class LeaderlessMemberTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final Metadata.Key<String> HAS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  private final AtomicReference<SocketAddress> cutOff = new AtomicReference<>();
  private final Set<SocketAddress> connections = ConcurrentHashMap.newKeySet();
  private volatile boolean hasQuorum = true;

  /// A member without a leader refuses the calls that ask for that, and holds all others.
  private final ServerInterceptor balancer =
      new ServerInterceptor() {
        @Override
        public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
          SocketAddress from = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
          connections.add(from);
          cutOff.compareAndSet(null, from);
          if (hasQuorum && !from.equals(cutOff.get())) {
            return next.startCall(call, headers);
          }
          if (headers.containsKey(HAS_LEADER)) {
            call.close(
                Status.UNAVAILABLE.withDescription(RpcError.NO_LEADER.text()), new Metadata());
          }
          return new ServerCall.Listener<>() {};
        }
      };

  private FaultyServer start() {
    return start(0);
  }

  private FaultyServer start(int port) {
    BindableService kv =
        new KVGrpc.KVImplBase() {
          @Override
          public void put(PutRequest request, StreamObserver<PutResponse> to) {
            to.onNext(PutResponse.getDefaultInstance());
            to.onCompleted();
          }
        };
    BindableService watch =
        new WatchGrpc.WatchImplBase() {
          @Override
          public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> to) {
            to.onNext(WatchResponse.newBuilder().setCreated(true).build());
            to.onNext(WatchResponse.getDefaultInstance());
            return FaultyServer.ignoring();
          }
        };
    return FaultyServer.start(
        port,
        () -> ServerInterceptors.intercept(kv, balancer),
        () -> ServerInterceptors.intercept(watch, balancer));
  }

  @Test
  void aWriteMovesToAnotherMemberBehindTheAddress() throws Exception {
    try (FaultyServer server = start();
        Client client = Client.open(server.endpoint())) {
      client.kv().put(KEY, KEY).get();
      assertEquals(2, connections.size());
    }
  }

  @Test
  void aWatchMovesToAnotherMemberBehindTheAddress() throws Exception {
    try (FaultyServer server = start();
        Client client = Client.open(server.endpoint());
        Watcher watcher =
            client
                .watch()
                .start(
                    dev.etcdj.client.watch.WatchRequest.of(KeyRange.all())
                        .withProgressNotify(true))) {
      assertInstanceOf(dev.etcdj.client.watch.WatchResponse.Progress.class, watcher.take());
    }
  }

  @Test
  void aConnectionThatIsNeverServedIsReplaced() throws Exception {
    try (ServerSocket waiting = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Client client = Client.open("127.0.0.1:" + waiting.getLocalPort())) {
      var put =
          client.with(client.settings().withTimeout(Duration.ofSeconds(25))).kv().put(KEY, KEY);
      try (Socket silent = waiting.accept()) {
        waiting.close();
        try (FaultyServer server = start(silent.getLocalPort())) {
          assertEquals(0, put.get().header().revision());
        }
      }
    }
  }

  @Test
  void aWriteThatFindsNoLeaderEndsAtItsDeadline() {
    hasQuorum = false;
    try (FaultyServer server = start();
        Client client = Client.open(server.endpoint())) {
      Client brief = client.with(client.settings().withTimeout(Duration.ofMillis(900)));
      EtcdException error =
          assertThrows(EtcdException.class, () -> brief.blocking().kv().put(KEY, KEY));
      assertEquals(RpcError.CONTEXT_DEADLINE_EXCEEDED.text(), error.text());
      assertTrue(connections.size() <= 2, "reconnections are limited: " + connections);
    }
  }

  @Test
  void theNumberOfAttemptsDoesNotEndTheWait() {
    var options =
        new Transport.Options(
            Duration.ZERO,
            new Pings(Duration.ZERO, Duration.ZERO),
            new MessageLimits(1, 1),
            null,
            () -> null,
            List.of());
    try (Transport transport = Transport.open(List.of("127.0.0.1:1"), options)) {
      Calls calls = transport.calls(new CallSettings(null, false));
      assertTrue(calls.retriesRefusal(RpcError.NO_LEADER.exception(), 1_000_000));
    }
  }
}
