package dev.etcdj.server.member;

import dev.etcdj.proto.x509.ChainVerifier;
import dev.etcdj.proto.x509.ParsedCertificate;
import dev.etcdj.proto.x509.Pem;
import dev.etcdj.server.api.login.TokenOptions;
import dev.etcdj.server.config.ListenConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.TlsConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.durable.StartException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/// Runs the steps of a start that read the operator's files, without writing a file or opening a
/// port. The steps log their warnings as they do in a start.
public final class StartCheck {
  private StartCheck() {}

  /// Why a member with these settings would not start, in the words of a start.
  public static List<String> refusals(ServerConfig config, InstantSource clock) {
    List<String> refusals = new ArrayList<>();
    attempt(refusals, () -> TokenOptions.of(config.auth()));
    attempt(refusals, () -> ListenAddresses.requireUsable(config));
    attempt(refusals, () -> Certificates.check(config, clock));
    Path authFile = config.auth().file();
    if (authFile != null) {
      attempt(refusals, () -> AuthFileWatcher.read(authFile));
    }
    return refusals;
  }

  /// Why clients or peers that trust the member's own CA files would refuse its certificates. A
  /// member starts in spite of them.
  public static List<String> certificateFaults(ServerConfig config, InstantSource clock) {
    List<String> faults = new ArrayList<>();
    addFaults(config.clients(), config.identity().clientUrls(), false, clock, faults);
    addFaults(config.peers(), config.identity().peerUrls(), true, clock, faults);
    return faults;
  }

  private static void addFaults(
      ListenConfig port, List<URI> urls, boolean peer, InstantSource clock, List<String> faults) {
    TlsConfig tls = port.tls();
    Path file = tls.certificate();
    List<URI> secure = urls.stream().filter(url -> url.getScheme().equals("https")).toList();
    if (file == null || secure.isEmpty()) {
      return;
    }
    try {
      List<ParsedCertificate> chain = Pem.certificates(file);
      Path ca = tls.trustedCa();
      // Without a CA file nothing says whom the other side trusts, so the chain's end stands in.
      ChainVerifier verifier =
          ChainVerifier.trusting(
              ca == null ? List.of(chain.getLast()) : Pem.certificates(ca), clock);
      for (URI url : secure) {
        verifier.verifyServer(chain, Urls.host(url));
      }
      if (peer && ca != null) {
        file = tls.clientCertificate() == null ? file : tls.clientCertificate();
        verifier.verifyClient(Pem.certificates(file));
      }
    } catch (GeneralSecurityException e) {
      faults.add(
          "%s may refuse %s: %s".formatted(peer ? "peers" : "clients", file, e.getMessage()));
    } catch (IOException e) {
      // The refusals name a file that cannot be read.
    }
  }

  private interface Step {
    void run() throws StartException;
  }

  private static void attempt(List<String> refusals, Step step) {
    try {
      step.run();
    } catch (StartException | IllegalArgumentException e) {
      refusals.add(String.valueOf(e.getMessage()));
    }
  }
}
