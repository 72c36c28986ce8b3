package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.TlsConfig;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.FreePorts;
import dev.etcdj.testkit.TestAuthority;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.NettyChannelBuilder;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/// Three members that accept nobody without a certificate, while all certificates and the authority
/// itself are exchanged.
@Timeout(120)
class TlsClusterTest {
  private static final int WRITERS = 3;

  private final SequencedMap<String, List<URI>> peers = new LinkedHashMap<>();
  private final List<EtcdServer> members = new ArrayList<>();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private final AtomicInteger written = new AtomicInteger();
  private final Map<Thread, ChannelCredentials> inUse = new ConcurrentHashMap<>();
  private @TempDir Path folder;
  private volatile ChannelCredentials valid = TlsChannelCredentials.create();
  private volatile boolean stopped;

  private ServerConfig config(String name) throws Exception {
    URI any = URI.create("https://127.0.0.1:0");
    Consumer<TlsConfig.Builder> mutual =
        tls ->
            tls.certificate(folder.resolve("member.pem"), folder.resolve("member.key"))
                .trustedCa(folder.resolve("ca.pem"))
                .clientCertAuth(true);
    return ServerConfig.builder()
        .identity(
            identity ->
                identity
                    .name(name)
                    .advertiseClientUrls(List.of(any))
                    .advertisePeerUrls(peers.get(name)))
        .cluster(cluster -> cluster.initialMembers(peers))
        .storage(storage -> storage.dataDir(folder.resolve(name)))
        .clients(clients -> clients.urls(List.of(any)).tls(mutual))
        .peers(listen -> listen.urls(peers.get(name)).tls(mutual))
        .build();
  }

  /// Of a client whose certificate `authority` has issued, and which trusts the others, too.
  private ChannelCredentials credentials(TestAuthority authority, TestAuthority... others)
      throws Exception {
    Path trusted = Files.createTempFile(folder, "trusted", ".pem");
    Path chain = Files.createTempFile(folder, "client", ".pem");
    Path key = Files.createTempFile(folder, "client", ".key");
    authority.write(trusted, others);
    authority.issue("client").write(chain, key);
    return TlsChannelCredentials.newBuilder()
        .trustManager(trusted.toFile())
        .keyManager(chain.toFile(), key.toFile())
        .build();
  }

  private static ManagedChannel connect(EtcdServer member, ChannelCredentials credentials) {
    return NettyChannelBuilder.forAddress(member.clientAddresses().getFirst(), credentials).build();
  }

  private static void put(ManagedChannel channel) {
    var _ =
        KVGrpc.newBlockingStub(channel)
            .withDeadlineAfter(20, TimeUnit.SECONDS)
            .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());
  }

  /// A connection for every few writes, to each member in turn.
  private void write() {
    for (int i = 0; !stopped; i++) {
      ChannelCredentials now = valid;
      inUse.put(Thread.currentThread(), now);
      ManagedChannel channel = connect(members.get(i % members.size()), now);
      try {
        for (int j = 0; j < 10; j++) {
          put(channel);
          written.incrementAndGet();
        }
      } catch (RuntimeException e) {
        failures.add(e);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private boolean accepts(EtcdServer member, ChannelCredentials credentials) {
    ManagedChannel channel = connect(member, credentials);
    try {
      put(channel);
      return true;
    } catch (StatusRuntimeException refused) {
      return false;
    } finally {
      channel.shutdownNow();
    }
  }

  /// Lets writers connect in another way from now on. Returns when none connects in the old one.
  private void writeWith(ChannelCredentials credentials) throws InterruptedException {
    valid = credentials;
    TestMember.await(() -> inUse.values().stream().allMatch(used -> used == credentials));
  }

  @Test
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void exchangesAllCertificatesWithoutAFailedRequest() throws Exception {
    TestAuthority old = new TestAuthority("old");
    TestAuthority next = new TestAuthority("next");
    old.write(folder.resolve("ca.pem"));
    old.issue("member", "127.0.0.1")
        .write(folder.resolve("member.pem"), folder.resolve("member.key"));
    ChannelCredentials oldTrustingBoth = credentials(old, next);
    ChannelCredentials nextTrustingBoth = credentials(next, old);
    ChannelCredentials last = credentials(next);
    valid = credentials(old);
    for (int i = 1; i <= 3; i++) {
      peers.put("m" + i, List.of(URI.create("https://127.0.0.1:" + FreePorts.next())));
    }
    try {
      for (String name : peers.keySet()) {
        members.add(EtcdServer.start(config(name)));
      }
      for (EtcdServer member : members) {
        member.ready().get(60, TimeUnit.SECONDS);
      }
      List<Thread> writers = new ArrayList<>();
      for (int i = 0; i < WRITERS; i++) {
        writers.add(Thread.ofPlatform().start(this::write));
      }

      // Both are trusted first, by members and by clients; then there are new certificates.
      old.write(folder.resolve("ca.pem"), next);
      writeWith(oldTrustingBoth);
      for (EtcdServer member : members) {
        TestMember.await(() -> accepts(member, nextTrustingBoth));
      }
      next.issue("member", "127.0.0.1")
          .write(folder.resolve("member.pem"), folder.resolve("member.key"));
      for (EtcdServer member : members) {
        TestMember.await(() -> accepts(member, last));
      }
      writeWith(last);
      next.write(folder.resolve("ca.pem"));
      for (EtcdServer member : members) {
        TestMember.await(() -> !accepts(member, oldTrustingBoth));
      }

      stopped = true;
      for (Thread writer : writers) {
        writer.join();
      }
      assertEquals(List.of(), List.copyOf(failures));
      assertTrue(written.get() > 100, "only " + written);

      // One that starts now knows the new ones alone, and so do those that it finds.
      members.removeLast().close();
      EtcdServer again = EtcdServer.start(config("m3"));
      members.add(again);
      again.ready().get(60, TimeUnit.SECONDS);
      ManagedChannel channel = connect(again, last);
      long version =
          KVGrpc.newBlockingStub(channel)
              .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build())
              .getKvs(0)
              .getVersion();
      channel.shutdownNow();
      assertTrue(version >= written.get(), version + " after " + written);
    } finally {
      stopped = true;
      members.forEach(EtcdServer::close);
    }
  }
}
