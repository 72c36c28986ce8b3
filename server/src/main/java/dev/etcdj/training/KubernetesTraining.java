package dev.etcdj.training;

import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.flags.ConfigLoader;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.server.transport.tls.SelfSigned;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The part of [ServerAotTraining] that runs three members with mutual TLS under a
/// [KubernetesLoad]. It records the profiles of the JDK's TLS engine, large values and `prev_kv`.
final class KubernetesTraining {
  private static final int MEMBERS = 3;

  /// The ports stay bound until the member starts, so that no other socket gets them.
  private record Member(String name, ServerSocket clientPort, ServerSocket peerPort) {
    String clientUrl() {
      return "https://127.0.0.1:" + clientPort.getLocalPort();
    }

    String peerUrl() {
      return "https://127.0.0.1:" + peerPort.getLocalPort();
    }
  }

  private KubernetesTraining() {}

  /// @param folder for the certificate and the data directories
  static void run(Path folder, Duration duration)
      throws IOException, InterruptedException, ConfigException, StartException {
    List<Member> members = new ArrayList<>();
    for (int i = 0; i < MEMBERS; i++) {
      members.add(
          new Member("k" + i, ServerAotTraining.bindAnyPort(), ServerAotTraining.bindAnyPort()));
    }
    Process clients =
        ServerAotTraining.startClients(
            KubernetesLoad.class,
            Stream.concat(
                Stream.of(folder.toString(), duration.toString()),
                members.stream().map(Member::clientUrl)));
    List<EtcdServer> servers = new ArrayList<>();
    try {
      var _ = clients.inputReader().lines().anyMatch(TrainingLoad.CERTIFIED::equals);
      for (Member member : members) {
        ServerConfig config = config(folder, member, members);
        member.clientPort().close();
        member.peerPort().close();
        servers.add(EtcdServer.start(config));
      }
      servers.forEach(server -> server.ready().join());
      clients.getOutputStream().close();
      if (clients.waitFor() != 0) {
        throw new IOException("the training's clients exited with status " + clients.exitValue());
      }
    } finally {
      clients.destroy();
      servers.forEach(EtcdServer::close);
    }
  }

  private static ServerConfig config(Path folder, Member member, List<Member> members)
      throws ConfigException {
    Path certificate = folder.resolve(SelfSigned.CERTIFICATE);
    Path key = folder.resolve(SelfSigned.KEY);
    String cluster =
        members.stream().map(m -> m.name() + "=" + m.peerUrl()).collect(Collectors.joining(","));
    ConfigLoader.Request request =
        new ConfigLoader(Map.of(), "")
            .load(
                "--name=" + member.name(),
                "--data-dir=" + folder.resolve(member.name()),
                "--listen-client-urls=" + member.clientUrl(),
                "--advertise-client-urls=" + member.clientUrl(),
                "--listen-peer-urls=" + member.peerUrl(),
                "--initial-advertise-peer-urls=" + member.peerUrl(),
                "--initial-cluster=" + cluster,
                "--cert-file=" + certificate,
                "--key-file=" + key,
                "--trusted-ca-file=" + certificate,
                "--client-cert-auth",
                "--peer-cert-file=" + certificate,
                "--peer-key-file=" + key,
                "--peer-trusted-ca-file=" + certificate,
                "--peer-client-cert-auth");
    return ((ConfigLoader.Request.Run) request).config();
  }
}
