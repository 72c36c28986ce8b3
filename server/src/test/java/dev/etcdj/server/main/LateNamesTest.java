package dev.etcdj.server.main;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.InitialCluster;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a member's process waits for its own name, and sees a name appear or move within a
/// second or so. Method: a JVM that is set up by [Main] and resolves names from a hosts file alone.
@Timeout(120)
class LateNamesTest {
  @Test
  void namesThatAppearOrMoveAreSeen(@TempDir Path folder) throws Exception {
    Path hosts = Files.writeString(folder.resolve("hosts"), "127.0.0.1 localhost moved.test\n");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Djdk.net.hosts.file=" + hosts,
                "-cp",
                System.getProperty("java.class.path"),
                Lookups.class.getName())
            .redirectErrorStream(true)
            .start();
    try {
      List<String> output = process.inputReader().lines().toList();
      assertEquals(
          List.of("seen: 127.0.0.1 unknown", "seen: 127.0.0.2 127.0.0.3", "seen: own name"),
          output.stream().filter(line -> line.startsWith("seen: ")).toList(),
          output::toString);
    } finally {
      process.destroyForcibly();
    }
  }

  static final class Lookups {
    private static final long LONGER_THAN_THE_CACHE_MILLIS = 1_100;

    private Lookups() {}

    public static void main(String[] arguments) throws Exception {
      Class.forName(Main.class.getName());
      Path hosts = Path.of(System.getProperty("jdk.net.hosts.file"));
      List<URI> own = List.of(URI.create("http://127.0.0.4:1"));
      ServerConfig config =
          ServerConfig.builder()
              .identity(identity -> identity.name("m").advertisePeerUrls(own))
              .cluster(cluster -> cluster.initialMembers("m=http://own.test:1"))
              .build();

      System.out.println("seen: " + address("moved.test") + " " + address("late.test"));
      Files.writeString(hosts, "127.0.0.2 moved.test\n127.0.0.3 late.test\n");
      Thread.sleep(LONGER_THAN_THE_CACHE_MILLIS);
      System.out.println("seen: " + address("moved.test") + " " + address("late.test"));

      // The cache still says that this name is unknown when the member first asks for it.
      address("own.test");
      Files.writeString(hosts, "127.0.0.4 own.test\n");
      var _ = InitialCluster.of(config);
      System.out.println("seen: own name");
    }

    private static String address(String name) {
      try {
        return InetAddress.getByName(name).getHostAddress();
      } catch (UnknownHostException e) {
        return "unknown";
      }
    }
  }
}
