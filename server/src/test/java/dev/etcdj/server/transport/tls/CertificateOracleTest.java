package dev.etcdj.server.transport.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.x509.ChainVerifier;
import dev.etcdj.proto.x509.Pem;
import dev.etcdj.proto.x509.VerificationException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.FreePorts;
import dev.etcdj.testkit.GoProgram;
import dev.etcdj.testkit.MemberProcess;
import dev.etcdj.testkit.MemberSpec;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: for generated chains × extensions × key types × subjects, a member gives the same
/// verdict and the same user as etcd. Method: a Go client shows each chain once to both servers,
/// which have the same files and auth enabled. The same chains are then judged as a server's, by
/// our verifier and by Go's. Needs `-Doracle.etcd=<binary>` and `go`; `-Dseed=` and `-Dchains=`
/// choose the random part.
@EnabledIfSystemProperty(named = "oracle.etcd", matches = ".+")
@Timeout(600)
class CertificateOracleTest {
  private static final List<String> POSITIONS = List.of("root", "ca", "sub", "leaf");

  private final long seed = Long.getLong("seed", 1);
  private @TempDir Path folder;

  /// Each trait at each position, then random mixtures of traits that affect each other.
  private List<String> descriptions() throws IOException {
    Set<String> all = new LinkedHashSet<>(CertificateVerdictTest.recorded().keySet());
    for (String trait : CertificateTraits.ALL.keySet()) {
      List.of("root", "ca", "leaf").forEach(position -> all.add(position + ":" + trait));
    }
    List<List<String>> groups =
        List.of(
            List.copyOf(CertificateTraits.ALL.keySet()),
            CertificateTraits.named("permit", "exclude", "san-"),
            CertificateTraits.named("policy"),
            CertificateTraits.named(
                "trusted", "shown", "hidden", "depth", "-ca", "auth", "expired"),
            CertificateTraits.named("rsa", "ed25519", "p384", "p521", "sha", "pss", "subject"));
    Random random = new Random(seed);
    for (int i = 0; i < Integer.getInteger("chains", 200); i++) {
      List<String> traits = groups.get(i % groups.size());
      List<String> words = new ArrayList<>();
      for (int count = 2 + random.nextInt(5); count > 0; count--) {
        words.add(
            POSITIONS.get(random.nextInt(4)) + ":" + traits.get(random.nextInt(traits.size())));
      }
      all.add(String.join(" ", words));
    }
    all.removeIf(CertificateOracleTest::spoilsOtherChains);
    return List.copyOf(all);
  }

  /// All chains share one CA file. etcd does not start if it cannot parse a certificate in it, and
  /// a CA whose name is not unique would be tried for the chains of others.
  private static boolean spoilsOtherChains(String description) {
    return description.matches(".*(root|ca|sub):subject-.*")
        || (description.matches(".*(negative-serial|subject-bad).*")
            && description.matches(".*(root:negative|:trusted).*"));
  }

  @Test
  void sameVerdictAndSameUser() throws Exception {
    GoProgram go = GoProgram.build("certcheck", folder);
    ChainGenerator chains = new ChainGenerator(folder);
    List<String> descriptions = descriptions();
    List<Path> files = new ArrayList<>();
    for (String description : descriptions) {
      files.add(chains.write(description));
    }
    Path own = chains.write("leaf:subject-app-then-root");
    Path trusted = chains.writeTrusted();
    Path revoked = chains.writeRevoked();

    List<String> etcd = askEtcd(go, own, trusted, revoked, files);
    assertSame(descriptions, etcd, askMember(go, own, trusted, revoked, files));
    for (Map.Entry<String, String> recorded : CertificateVerdictTest.recorded().entrySet()) {
      assertEquals(
          recorded
              .getValue()
              .replaceFirst(":.*", "")
              .replace("no user", "etcdserver: user name is empty"),
          etcd.get(descriptions.indexOf(recorded.getKey())),
          recorded.getKey());
    }
    int refused = Collections.frequency(etcd, "refused");
    System.out.printf("seed %d: etcd refused %d of %d chains%n", seed, refused, etcd.size());
    assertTrue(refused > etcd.size() / 10 && refused < etcd.size() * 9 / 10);

    ChainVerifier verifier =
        ChainVerifier.trusting(Pem.certificates(trusted), InstantSource.system());
    List<String> ours = new ArrayList<>();
    for (Path file : files) {
      try {
        verifier.verifyServer(Pem.certificates(file), ChainGenerator.HOST);
        ours.add("accepted");
      } catch (IOException | VerificationException e) {
        ours.add("refused");
      }
    }
    assertSame(descriptions, run(go, files, "server", trusted, ChainGenerator.HOST), ours);
  }

  private void assertSame(List<String> descriptions, List<String> expected, List<String> seen) {
    assertEquals(descriptions.size(), expected.size());
    assertEquals(descriptions.size(), seen.size());
    List<String> different = new ArrayList<>();
    for (int i = 0; i < descriptions.size(); i++) {
      if (!expected.get(i).equals(seen.get(i))) {
        different.add(
            "%s: etcd %s, we %s".formatted(descriptions.get(i), expected.get(i), seen.get(i)));
      }
    }
    assertEquals("", String.join("\n", different), "-Dseed=" + seed);
  }

  private List<String> askEtcd(GoProgram go, Path own, Path trusted, Path revoked, List<Path> files)
      throws Exception {
    MemberSpec spec = new MemberSpec("default", folder.resolve("etcd")).clientScheme("https");
    spec.set(
        "--enable-grpc-gateway=false",
        "--cert-file=" + own,
        "--key-file=" + own,
        "--trusted-ca-file=" + trusted,
        "--client-crl-file=" + revoked,
        "--client-cert-auth");
    try (MemberProcess etcd = new MemberProcess(spec, List.of(System.getProperty("oracle.etcd")))) {
      etcd.start();
      while (!etcd.logText().contains("ready to serve")) {
        assertTrue(etcd.running(), etcd.logText());
        Thread.sleep(50);
      }
      return ask(go, "127.0.0.1:" + spec.clientPort(), own, files);
    }
  }

  private List<String> askMember(
      GoProgram go, Path own, Path trusted, Path revoked, List<Path> files) throws Exception {
    String address = "127.0.0.1:" + FreePorts.next();
    List<URI> clients = List.of(URI.create("https://" + address));
    List<URI> peers = List.of(URI.create("http://127.0.0.1:" + FreePorts.next()));
    ServerConfig config =
        ServerConfig.builder()
            .identity(it -> it.advertiseClientUrls(clients).advertisePeerUrls(peers))
            .storage(it -> it.dataDir(folder.resolve("member")))
            .peers(it -> it.urls(peers))
            .clients(
                it ->
                    it.urls(clients)
                        .tls(
                            tls ->
                                tls.certificate(own, own)
                                    .trustedCa(trusted)
                                    .revoked(revoked)
                                    .clientCertAuth(true)))
            .build();
    try (EtcdServer member = EtcdServer.start(config)) {
      member.ready().get();
      return ask(go, address, own, files);
    }
  }

  private static List<String> ask(GoProgram go, String address, Path root, List<Path> files)
      throws Exception {
    run(go, List.of(root), "setup", address);
    return run(go, files, "client", address);
  }

  private static List<String> run(GoProgram go, List<Path> files, Object... first)
      throws Exception {
    GoProgram.Result result = go.run(Stream.concat(Stream.of(first), files.stream()).toArray());
    assertEquals(0, result.exit(), result.out());
    return result.lines();
  }
}
