package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.FreePorts;
import dev.etcdj.testkit.TestAuthority;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: members with peer TLS come to serve while no virtual thread can run. A virtual thread
/// that waits for a class to be initialized keeps its carrier, and a start initializes thousands.
/// Method: virtual threads wait for a class until all carriers are taken.
@Timeout(120)
class BusyCarriersTest {
  private static final CompletableFuture<Void> RELEASE = new CompletableFuture<>();

  private @TempDir Path folder;

  private static final class SlowToInitialize {
    static {
      RELEASE.join();
    }

    static void use() {}
  }

  @Test
  void membersWithPeerTlsStart() throws Exception {
    TestAuthority authority = new TestAuthority("ca");
    authority.write(folder.resolve("ca.pem"));
    authority
        .issue("peer", "127.0.0.1")
        .write(folder.resolve("peer.pem"), folder.resolve("peer.key"));
    String firstUrl = "https://127.0.0.1:" + FreePorts.next();
    String secondUrl = "https://127.0.0.1:" + FreePorts.next();
    String members = "first=%s,second=%s".formatted(firstUrl, secondUrl);
    try {
      takeAllCarriers();
      try (EtcdServer first = start("first", firstUrl, members);
          EtcdServer second = start("second", secondUrl, members)) {
        try {
          CompletableFuture.allOf(first.ready(), second.ready()).get(30, TimeUnit.SECONDS);
          assertEquals(1, first.clientAddresses().size());
          assertEquals(1, second.clientAddresses().size());
        } finally {
          RELEASE.complete(null);
        }
      }
    } finally {
      RELEASE.complete(null);
    }
  }

  private static void takeAllCarriers() throws InterruptedException {
    int carriers =
        ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class).getParallelism();
    CountDownLatch running = new CountDownLatch(carriers);
    for (int i = 0; i < carriers; i++) {
      Thread.startVirtualThread(
          () -> {
            running.countDown();
            SlowToInitialize.use();
          });
    }
    running.await();
  }

  private EtcdServer start(String name, String peerUrl, String members) throws Exception {
    List<URI> any = List.of(URI.create("http://127.0.0.1:0"));
    List<URI> own = List.of(URI.create(peerUrl));
    return EtcdServer.start(
        ServerConfig.builder()
            .identity(it -> it.name(name).advertiseClientUrls(any).advertisePeerUrls(own))
            .cluster(it -> it.initialMembers(members))
            .storage(it -> it.dataDir(folder.resolve(name)))
            .clients(it -> it.urls(any))
            .peers(
                it ->
                    it.urls(own)
                        .tls(
                            tls ->
                                tls.certificate(
                                        folder.resolve("peer.pem"), folder.resolve("peer.key"))
                                    .trustedCa(folder.resolve("ca.pem"))
                                    .clientCertAuth(true)))
            .build());
  }
}
