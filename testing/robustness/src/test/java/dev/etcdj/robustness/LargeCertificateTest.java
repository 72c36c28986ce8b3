package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.transport.TlsOptions;
import dev.etcdj.testkit.FreePorts;
import dev.etcdj.testkit.LargeCertificates;
import dev.etcdj.testkit.MemberProcess;
import dev.etcdj.testkit.MemberSpec;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a member and the Java client exchange certificates as large as Go accepts, without
/// any option of the launchers, as in a program that embeds them.
///
/// Method: each has a new JVM, because the JDK reads its TLS limits only once.
@Slow
class LargeCertificateTest {
  @Test
  void neitherSideNeedsAJvmOption(@TempDir Path folder) throws Exception {
    LargeCertificates files = LargeCertificates.write(folder, "127.0.0.1");
    MemberSpec spec = new MemberSpec("default", folder.resolve("data")).clientScheme("https");
    spec.set(
        "--listen-metrics-urls=http://127.0.0.1:" + FreePorts.next(),
        "--client-cert-auth",
        "--trusted-ca-file=" + files.ca(),
        "--cert-file=" + files.chain(),
        "--key-file=" + files.key());
    try (MemberProcess member = new MemberProcess(spec)) {
      member.start();
      member.awaitHealthy(Duration.ofSeconds(120));
      Process client =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-XX:TieredStopAtLevel=1",
                  "-cp",
                  System.getProperty("java.class.path"),
                  Put.class.getName(),
                  spec.clientUrl(),
                  files.ca().toString(),
                  files.chain().toString(),
                  files.key().toString())
              .redirectErrorStream(true)
              .start();
      String output = client.inputReader().readAllAsString();
      assertEquals(0, client.waitFor(), output + member.logText());
    }
  }

  /// Puts a key. Its arguments are the endpoint, the CA, the certificate and the key.
  static final class Put {
    private Put() {}

    static void main(String[] args) throws InterruptedException {
      var tls = new TlsOptions(new File(args[1]), new File(args[2]), new File(args[3]), false);
      var config =
          ClientConfig.builder().endpoints(args[0]).tls(tls).callTimeout(Duration.ofSeconds(30));
      try (Client client = Client.open(config.build())) {
        var _ = client.blocking().kv().put(ByteString.copyFromUtf8("key"), ByteString.EMPTY);
      }
    }
  }
}
