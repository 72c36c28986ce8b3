package dev.etcdj.training;

import dev.etcdj.server.embed.EtcdCluster;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.server.main.Main;
import dev.etcdj.server.transport.tls.SelfSigned;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// Runs a member under a short load over real sockets, and then a cluster whose leaders end, so
/// that the JVM can record which classes a member needs and how its hot methods behave (its
/// ahead-of-time cache): the first seconds after a start are then served much as the later ones,
/// and another member leads at once. Run by the launcher after a build.
final class ServerAotTraining {
  private static final int MEMBERS = 3;

  private ServerAotTraining() {}

  /// @param arguments the seconds of [KubernetesTraining], or nothing to leave it out
  public static void main(String[] arguments) throws Exception {
    Path folder = Files.createTempDirectory("etcd-j-aot-training");
    try {
      // This comes first, because a method's profile stops changing once C2 has compiled it.
      if (arguments.length > 0) {
        KubernetesTraining.run(folder, Duration.ofSeconds(Long.parseLong(arguments[0])));
      }
      train(folder);
    } finally {
      try (Stream<Path> files = Files.walk(folder)) {
        files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
      }
    }
    System.exit(0);
  }

  private static void train(Path folder) throws Exception {
    // They stay bound until the member starts, so that the system gives them to no other socket.
    List<ServerSocket> ports = List.of(bindAnyPort(), bindAnyPort(), bindAnyPort());
    String client = "http://127.0.0.1:" + ports.get(0).getLocalPort();
    String secure = "https://127.0.0.1:" + ports.get(1).getLocalPort();
    String peer = "http://127.0.0.1:" + ports.get(2).getLocalPort();
    // KubernetesTraining has read flags, so this member reads a file.
    List<String> settings =
        List.of(
            "data-dir: " + quoted(folder.resolve("data")),
            "listen-client-urls: " + client + "," + secure,
            "advertise-client-urls: " + client,
            "listen-peer-urls: " + peer,
            "initial-advertise-peer-urls: " + peer,
            "initial-cluster: default=" + peer,
            "client-transport-security:",
            "  cert-file: " + quoted(folder.resolve(SelfSigned.CERTIFICATE)),
            "  key-file: " + quoted(folder.resolve(SelfSigned.KEY)));
    String[] arguments = {"--config-file=" + Files.write(folder.resolve("member.yaml"), settings)};
    try (EtcdCluster cluster =
        EtcdServer.builder().dataDir(folder.resolve("cluster")).startCluster(MEMBERS)) {
      Process clients =
          startClients(
              TrainingLoad.class,
              Stream.concat(
                  Stream.of(folder.toString(), client, secure), cluster.endpoints().stream()));
      var _ = clients.inputReader().lines().anyMatch(TrainingLoad.CERTIFIED::equals);
      for (ServerSocket port : ports) {
        port.close();
      }
      // The whole way from the command line on. A member that fails ends the process.
      Thread.ofPlatform().daemon().start(() -> Main.main(arguments));
      if (clients.inputReader().lines().noneMatch(TrainingLoad.LOADED::equals)) {
        throw new IOException("the training's clients ended with status " + clients.waitFor());
      }
      int leader = cluster.leader();
      cluster.stop(leader);
      cluster.restart(leader);
      clients.getOutputStream().close();
    }
  }

  private static String quoted(Path path) {
    return "'" + path.toString().replace("'", "''") + "'";
  }

  static Process startClients(Class<?> main, Stream<String> arguments) throws IOException {
    Stream<String> java =
        Stream.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-cp",
            System.getProperty("java.class.path"),
            main.getName());
    return new ProcessBuilder(Stream.concat(java, arguments).toList())
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start();
  }

  static ServerSocket bindAnyPort() throws IOException {
    return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }
}
