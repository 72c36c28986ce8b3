package dev.etcdj.server.member;

import dev.etcdj.proto.x509.ChainVerifier;
import dev.etcdj.proto.x509.ParsedCertificate;
import dev.etcdj.proto.x509.Pem;
import dev.etcdj.server.admission.quota.QuotaFileWatcher;
import dev.etcdj.server.api.login.TokenOptions;
import dev.etcdj.server.authfile.AuthFile;
import dev.etcdj.server.authfile.AuthFileWatcher;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.config.ListenConfig;
import dev.etcdj.server.config.LogConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.TlsConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.observability.logging.RotatingFile;
import dev.etcdj.server.observability.tracing.RequestTracing;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The validation with which a start begins, and which `etcdutl-j check` runs alone. It reads the
/// operator's files, but writes no file, listens on no port and contacts nobody.
public final class StartCheck {
  private static final Logger LOG = LoggerFactory.getLogger(StartCheck.class);

  private StartCheck() {}

  /// Validates the settings before a start touches the data directory. The start then loads the
  /// certificates itself.
  ///
  /// @return the token options, so that their keys are read only once
  /// @throws StartException with the first refusal
  static TokenOptions require(ServerConfig config) throws StartException {
    List<StartException> refusals = new ArrayList<>();
    TokenOptions tokens = validate(config, refusals);
    if (!refusals.isEmpty()) {
      throw refusals.getFirst();
    }
    return Objects.requireNonNull(tokens);
  }

  /// Why a member with these settings would not start, in the words of a start.
  public static List<String> refusals(ServerConfig config, InstantSource clock) {
    List<StartException> refusals = new ArrayList<>();
    var _ = validate(config, refusals);
    attempt(refusals, () -> Certificates.check(config, clock));
    return refusals.stream().map(refusal -> String.valueOf(refusal.getMessage())).toList();
  }

  /// A setting or file that can stop a start gets a step here.
  ///
  /// @return null if the token options are refused
  private static @Nullable TokenOptions validate(
      ServerConfig config, List<StartException> refusals) {
    AtomicReference<TokenOptions> tokens = new AtomicReference<>();
    attempt(refusals, () -> tokens.set(TokenOptions.of(config.auth())));
    attempt(refusals, () -> ListenAddresses.requireUsable(config));
    Path authFile = config.auth().file();
    if (authFile != null) {
      attempt(refusals, () -> warnOfSpaces(AuthFileWatcher.read(authFile)));
    }
    Path quotaFile = config.limits().prefixQuotaFile();
    if (quotaFile != null) {
      attempt(refusals, () -> QuotaFileWatcher.read(quotaFile));
    }
    LogConfig.Audit audit = config.logs().audit();
    if (audit != null) {
      attempt(refusals, () -> requireWritable(audit));
    }
    if (config.backup().enabled()) {
      attempt(refusals, () -> Backup.open(config.backup()).close());
    }
    if (config.tracing().enabled()) {
      attempt(refusals, () -> new RequestTracing(config.tracing(), () -> 0).close());
    }
    return tokens.get();
  }

  private static void requireWritable(LogConfig.Audit audit) throws StartException {
    try {
      RotatingFile.requireWritable(audit.file());
    } catch (IOException e) {
      throw new StartException("--audit-log-path: " + e.getMessage(), e);
    }
  }

  /// An editor does not show such a space, but it is part of the password.
  private static void warnOfSpaces(AuthFile file) {
    file.users()
        .forEach(
            (name, account) -> {
              String password = account.password();
              if (password != null && !password.equals(password.strip())) {
                LOG.atWarn()
                    .addKeyValue("user-name", name)
                    .log("a password of the auth file begins or ends with white space");
              }
            });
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
    void run() throws StartException, IOException;
  }

  private static void attempt(List<StartException> refusals, Step step) {
    try {
      step.run();
    } catch (StartException e) {
      refusals.add(e);
    } catch (IOException | IllegalArgumentException e) {
      refusals.add(new StartException(String.valueOf(e.getMessage()), e));
    }
  }
}
