package dev.etcdj.junit.client;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.blocking.BlockingElection;
import dev.etcdj.client.blocking.BlockingMutex;
import dev.etcdj.client.concurrency.Election;
import dev.etcdj.client.concurrency.LeaseSession;
import dev.etcdj.client.concurrency.Ownership;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.status.EtcdException;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: a request that timed out and is applied later undoes no newer lock or campaign.
///
/// Method: a proxy fails one write, and forwards it when the test says so.
class LateRequestTest extends ServerUnderTest {
  private static final ByteString FIRST = copyFromUtf8("first");
  private static final ByteString LATE = copyFromUtf8("late");
  private static final ByteString NEWEST = copyFromUtf8("newest");

  private final AtomicInteger writesBeforeTimeout = new AtomicInteger(-1);
  private volatile Runnable lateRequest;
  private ManagedChannel member;
  private Server proxy;
  private Client proxied;
  private LeaseSession session;

  @BeforeEach
  void startProxy() throws Exception {
    member =
        NettyChannelBuilder.forTarget(URI.create(endpoint).getAuthority()).usePlaintext().build();
    proxy =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(
                ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
                    .addMethod(forward(KVGrpc.getTxnMethod()))
                    .addMethod(forward(KVGrpc.getDeleteRangeMethod()))
                    .build())
            .addService(
                ServerServiceDefinition.builder(LeaseGrpc.SERVICE_NAME)
                    .addMethod(forward(LeaseGrpc.getLeaseGrantMethod()))
                    .build())
            .build()
            .start();
    proxied = Client.open(config.withEndpoints(List.of("127.0.0.1:" + proxy.getPort())));
    session = proxied.blocking().session(600);
  }

  private <Q, R> ServerMethodDefinition<Q, R> forward(MethodDescriptor<Q, R> method) {
    return ServerMethodDefinition.create(
        method,
        ServerCalls.asyncUnaryCall(
            (request, response) -> {
              if (writesBeforeTimeout.getAndDecrement() == 0) {
                lateRequest =
                    () ->
                        ClientCalls.blockingUnaryCall(member, method, CallOptions.DEFAULT, request);
                response.onError(Status.DEADLINE_EXCEEDED.asException());
              } else {
                ClientCalls.asyncUnaryCall(
                    member.newCall(method, CallOptions.DEFAULT), request, response);
              }
            }));
  }

  @AfterEach
  void stopProxy() {
    proxied.close();
    proxy.shutdownNow();
    member.shutdownNow();
  }

  @Test
  void aLateUnlockLeavesTheNextLock() throws Exception {
    BlockingMutex mutex = proxied.blocking().mutex(session, "lock");
    mutex.lock();
    writesBeforeTimeout.set(0);
    assertThrows(EtcdException.class, mutex::unlock);
    List<String> held = List.of(mutex.lock().key().toStringUtf8());
    lateRequest.run();
    assertEquals(held, allKeys(etcd), "locked again without another unlock");

    proxied.blocking().mutex(session, "lock").unlock();
    assertEquals(List.of(), allKeys(etcd), "another handle of the session unlocks");
    mutex.lock();
    lateRequest.run();
    assertEquals(held, allKeys(etcd));
  }

  @Test
  void aLateCampaignLeavesTheNewestValue() throws Exception {
    Election election = new Election(session, "election");
    Ownership first = election.campaign(FIRST).get();
    writesBeforeTimeout.set(1);
    assertThrows(ExecutionException.class, () -> election.campaign(LATE).get());
    // CONC-25: the key keeps its place.
    assertEquals(first.createRevision(), election.campaign(NEWEST).get().createRevision());
    lateRequest.run();
    assertEquals(NEWEST, valueOf(first));
  }

  @Test
  void aLateProclamationCountsOnlyUntilTheNext() throws Exception {
    BlockingElection election = proxied.blocking().election(session, "election");
    Ownership own = election.campaign(FIRST);
    writesBeforeTimeout.set(0);
    assertThrows(EtcdException.class, () -> election.proclaim(LATE));
    lateRequest.run();
    assertEquals(LATE, valueOf(own));
    election.proclaim(NEWEST);
    lateRequest.run();
    assertEquals(NEWEST, valueOf(own));

    election.resign();
    assertEquals(
        "election: not leader",
        assertThrows(EtcdException.class, () -> election.proclaim(LATE)).text());
    assertEquals(List.of(), allKeys(etcd));
  }

  private ByteString valueOf(Ownership own) throws InterruptedException {
    return etcd.kv().get(own.key()).kvs().getFirst().value();
  }
}
