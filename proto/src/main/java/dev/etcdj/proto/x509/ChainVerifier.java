package dev.etcdj.proto.x509;

import dev.etcdj.proto.x509.VerificationException.Alert;
import java.security.GeneralSecurityException;
import java.security.interfaces.RSAPublicKey;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Decides whether a certificate leads to a trusted one, with Go's verdict.
///
/// Where this differs from the JDK's PKIX validator:
/// - A trusted certificate is checked like any other: validity, name constraints, path length,
///   extended key usage and critical extensions.
/// - The extended key usage of every CA limits the certificates below it.
/// - The leaf's key usage and Netscape type are ignored.
/// - SHA-1 signatures are refused.
///
/// Thread-safe.
public final class ChainVerifier {
  private static final String ANY_USAGE = "2.5.29.37.0";

  /// Limits the work that one handshake can cause.
  private static final int MAX_CANDIDATES = 100;

  private static final int MAX_RSA_BITS = 8192;

  private final Supplier<List<ParsedCertificate>> roots;
  private final List<ParsedCertificate> named;
  private final InstantSource clock;
  private final VerifiedSignatures signatures = new VerifiedSignatures();

  private ChainVerifier(
      Supplier<List<ParsedCertificate>> roots, List<ParsedCertificate> named, InstantSource clock) {
    this.roots = roots;
    this.named = named;
    this.clock = clock;
  }

  /// Trusts these certificates and no others.
  public static ChainVerifier trusting(List<ParsedCertificate> roots, InstantSource clock) {
    List<ParsedCertificate> copy = List.copyOf(roots);
    return new ChainVerifier(() -> copy, copy, clock);
  }

  /// Trusts the CAs of the system. The first verification in a process reads them from the disk.
  public static ChainVerifier trustingSystem(InstantSource clock) {
    return new ChainVerifier(SystemRoots::get, List.of(), clock);
  }

  /// Reads the CAs now, so that no handshake has to.
  public void preload() {
    var unused = roots.get();
  }

  /// The CAs that a server names when it asks for a certificate; none if it trusts the system's.
  public List<ParsedCertificate> namedRoots() {
    return named;
  }

  /// @param shown the client's certificate, then intermediates in any order
  public void verifyClient(List<ParsedCertificate> shown) throws VerificationException {
    verify(shown, "1.3.6.1.5.5.7.3.2", null);
  }

  /// @param shown the server's certificate, then intermediates in any order
  /// @param host the name or address that was dialled
  public void verifyServer(List<ParsedCertificate> shown, String host)
      throws VerificationException {
    verify(shown, "1.3.6.1.5.5.7.3.1", host);
  }

  private void verify(List<ParsedCertificate> shown, String usage, @Nullable String host)
      throws VerificationException {
    ParsedCertificate leaf = shown.getFirst();
    requireSupportedKey(leaf);
    Search search = new Search(roots.get(), shown.subList(1, shown.size()), clock.instant());
    search.requireValid(leaf);
    if (host != null && !HostNames.matches(leaf, host)) {
      throw new VerificationException(HostNames.mismatch(leaf, host));
    }
    List<List<ParsedCertificate>> chains =
        search.roots.contains(leaf) ? List.of(List.of(leaf)) : search.extend(List.of(leaf));
    for (int i = 0; ; i++) {
      try {
        requireConstraints(chains.get(i), usage);
        return;
      } catch (VerificationException e) {
        if (i == chains.size() - 1) {
          throw e;
        }
      }
    }
  }

  private static void requireSupportedKey(ParsedCertificate leaf) throws VerificationException {
    try {
      if (leaf.supportedKey() instanceof RSAPublicKey rsa
          && rsa.getModulus().bitLength() > MAX_RSA_BITS) {
        throw new GeneralSecurityException("RSA key is larger than " + MAX_RSA_BITS + " bits");
      }
    } catch (GeneralSecurityException e) {
      throw new VerificationException(String.valueOf(e.getMessage()));
    }
  }

  private static void requireConstraints(List<ParsedCertificate> chain, String usage)
      throws VerificationException {
    if (!PolicyConstraints.areMet(chain)) {
      throw new VerificationException("x509: no valid chains built: invalid policies");
    }
    for (ParsedCertificate certificate : chain) {
      List<String> usages = certificate.extensions.extendedKeyUsage;
      if (!usages.isEmpty() && !usages.contains(usage) && !usages.contains(ANY_USAGE)) {
        throw new VerificationException("x509: certificate specifies an incompatible key usage");
      }
    }
    for (int i = 1; i < chain.size(); i++) {
      NameConstraints constraints = chain.get(i).extensions.nameConstraints;
      for (int below = 0; constraints != null && below < i; below++) {
        constraints.check(chain.get(below).extensions);
      }
    }
  }

  /// One depth-first search for the chains from a leaf to the roots.
  private final class Search {
    final List<ParsedCertificate> roots;
    private final List<ParsedCertificate> intermediates;
    private final Instant now;
    private int candidates;

    Search(List<ParsedCertificate> roots, List<ParsedCertificate> intermediates, Instant now) {
      this.roots = roots;
      this.intermediates = intermediates;
      this.now = now;
    }

    /// All chains that begin with `path`, and at least one.
    List<List<ParsedCertificate>> extend(List<ParsedCertificate> path)
        throws VerificationException {
      List<List<ParsedCertificate>> chains = new ArrayList<>();
      VerificationException failure = null;
      for (int i = 0; i < roots.size() + intermediates.size(); i++) {
        boolean isRoot = i < roots.size();
        ParsedCertificate parent = isRoot ? roots.get(i) : intermediates.get(i - roots.size());
        if (!parent.subject.equals(path.getLast().issuer)
            || path.stream().anyMatch(parent::hasSameHolder)) {
          continue;
        }
        try {
          chains.addAll(through(path, parent, isRoot));
        } catch (VerificationException e) {
          if (failure == null || failure.alert() == Alert.UNKNOWN_CA) {
            failure = e;
          }
        }
      }
      if (chains.isEmpty()) {
        throw failure != null ? failure : unknownAuthority("");
      }
      return chains;
    }

    private List<List<ParsedCertificate>> through(
        List<ParsedCertificate> path, ParsedCertificate parent, boolean isRoot)
        throws VerificationException {
      if (++candidates > MAX_CANDIDATES) {
        throw new VerificationException(
            "x509: signature check attempts limit reached while verifying certificate chain");
      }
      Extensions limits = parent.extensions;
      // Versions 1 and 2 have no extensions; such a certificate may sign if it is trusted itself.
      if ((parent.getVersion() == 3 && !limits.isCa) || !limits.allowsCertificateSigning()) {
        throw unknownAuthority(
            parent,
            "x509: invalid signature: parent certificate cannot sign this kind of certificate");
      }
      List<ParsedCertificate> longer = new ArrayList<>(path);
      longer.add(parent);
      // Signatures are checked from the root down, so that a forged chain fails at the first one.
      List<List<ParsedCertificate>> chains = isRoot ? List.of(longer) : extend(longer);
      try {
        signatures.check(path.getLast(), parent);
      } catch (GeneralSecurityException e) {
        throw unknownAuthority(parent, String.valueOf(e.getMessage()));
      }
      requireValid(parent);
      if (!isRoot && !limits.isCa) {
        throw new VerificationException(
            "x509: certificate is not authorized to sign other certificates");
      }
      if (path.size() - 1 > limits.maxPathLength) {
        throw new VerificationException("x509: too many intermediates for path length constraint");
      }
      return chains;
    }

    void requireValid(ParsedCertificate certificate) throws VerificationException {
      if (certificate.extensions.hasUnhandledCritical) {
        throw new VerificationException("x509: unhandled critical extension");
      }
      boolean early = now.isBefore(certificate.notBefore);
      if (early || now.isAfter(certificate.notAfter)) {
        throw new VerificationException(
            Alert.CERTIFICATE_EXPIRED,
            "x509: certificate has expired or is not yet valid: current time "
                + now.truncatedTo(ChronoUnit.SECONDS)
                + (early
                    ? " is before " + certificate.notBefore
                    : " is after " + certificate.notAfter));
      }
    }

    private static VerificationException unknownAuthority(ParsedCertificate parent, String cause) {
      return unknownAuthority(
          " (possibly because of \"%s\" while trying to verify candidate authority certificate \"%s\")"
              .formatted(cause, parent.commonName()));
    }

    private static VerificationException unknownAuthority(String hint) {
      return new VerificationException(
          Alert.UNKNOWN_CA, "x509: certificate signed by unknown authority" + hint);
    }
  }
}
