package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.server.config.flags.ConfigLoader;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.FreePorts;
import dev.etcdj.testkit.TestAuthority;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: the command lines with which well-known tools start etcd start a member that answers
/// the question by which they find out that it is ready.
class KnownFlagsTest {
  @TempDir Path folder;
  private final int client;
  private final int peer;
  private final int metrics;

  KnownFlagsTest() throws IOException {
    client = FreePorts.next();
    peer = FreePorts.next();
    metrics = FreePorts.next();
  }

  /// Starts a member with `commandLine`, in which PORT, PEER, METRICS and DIR stand for free ports
  /// and a folder, and asks it for `path`.
  private void answers(String commandLine, int port, String path) throws Exception {
    String[] flags =
        commandLine
            .strip()
            .replace("PORT", Integer.toString(client))
            .replace("PEER", Integer.toString(peer))
            .replace("METRICS", Integer.toString(metrics))
            .replace("DIR", folder.toString())
            .split("\\s+");
    if (!(new ConfigLoader(Map.of(), "").load(flags) instanceof ConfigLoader.Request.Run run)) {
      throw new AssertionError("these flags do not run a member");
    }
    try (EtcdServer server = EtcdServer.start(run.config())) {
      server.ready().get(20, TimeUnit.SECONDS);
      assertEquals(200, status(port, path));
    }
  }

  private static int status(int port, String path) throws IOException, InterruptedException {
    URI url = URI.create("http://127.0.0.1:" + port + path);
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(HttpRequest.newBuilder(url).build(), BodyHandlers.discarding()).statusCode();
    }
  }

  @Test
  void kubernetesIntegrationTests() throws Exception {
    answers(
        """
        --advertise-client-urls http://127.0.0.1:PORT --data-dir DIR/etcd
        --listen-client-urls http://127.0.0.1:PORT --listen-peer-urls http://localhost:0
        --log-level warn
        """,
        client,
        "/health");
  }

  @Test
  void controllerRuntime() throws Exception {
    answers(
        """
        --advertise-client-urls=http://127.0.0.1:PORT --data-dir=DIR/etcd
        --listen-client-urls=http://127.0.0.1:PORT --listen-peer-urls=http://127.0.0.1:0
        --unsafe-no-fsync=true
        """,
        client,
        "/health");
  }

  @Test
  void testContainers() throws Exception {
    answers(
        """
        --name etcd0 --data-dir DIR/etcd --advertise-client-urls http://0.0.0.0:PORT
        --listen-client-urls http://0.0.0.0:PORT --initial-cluster-token token
        --initial-advertise-peer-urls http://127.0.0.1:PEER --listen-peer-urls http://0.0.0.0:PEER
        --initial-cluster etcd0=http://127.0.0.1:PEER --initial-cluster-state new
        """,
        client,
        "/health");
  }

  @Test
  void kubeadm() throws Exception {
    TestAuthority authority = new TestAuthority("etcd-ca");
    authority.write(folder.resolve("ca.crt"));
    for (String name : new String[] {"server", "peer"}) {
      authority
          .issue(name, "127.0.0.1")
          .write(folder.resolve(name + ".crt"), folder.resolve(name + ".key"));
    }
    answers(
        """
        --advertise-client-urls=https://127.0.0.1:PORT --cert-file=DIR/server.crt
        --client-cert-auth=true --data-dir=DIR/etcd --feature-gates=InitialCorruptCheck=true
        --initial-advertise-peer-urls=https://127.0.0.1:PEER
        --initial-cluster=node=https://127.0.0.1:PEER --key-file=DIR/server.key
        --listen-client-urls=https://127.0.0.1:PORT --listen-metrics-urls=http://127.0.0.1:METRICS
        --listen-peer-urls=https://127.0.0.1:PEER --name=node --peer-cert-file=DIR/peer.crt
        --peer-client-cert-auth=true --peer-key-file=DIR/peer.key
        --peer-trusted-ca-file=DIR/ca.crt --snapshot-count=10000 --trusted-ca-file=DIR/ca.crt
        --watch-progress-notify-interval=5s
        """,
        metrics,
        "/readyz");
  }

  /// The same of the releases that had no gates yet.
  @Test
  void kubeadmOfEtcd35() throws Exception {
    answers(
        """
        --name=node --data-dir=DIR/etcd --experimental-initial-corrupt-check=true
        --experimental-watch-progress-notify-interval=5s --snapshot-count=10000
        --listen-client-urls=http://127.0.0.1:PORT --advertise-client-urls=http://127.0.0.1:PORT
        --listen-peer-urls=http://127.0.0.1:PEER --listen-metrics-urls=http://127.0.0.1:METRICS
        --initial-advertise-peer-urls=http://127.0.0.1:PEER
        --initial-cluster=node=http://127.0.0.1:PEER
        """,
        metrics,
        "/livez");
  }
}
