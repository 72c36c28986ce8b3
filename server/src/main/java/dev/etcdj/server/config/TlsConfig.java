package dev.etcdj.server.config;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Certificates of one kind of port, and what is asked of those who connect to it. Files are read
/// again when they change.
///
/// @param certificate shown to those who connect; null without TLS, or when `auto` makes one
/// @param clientCertificate shown by this member when it connects itself; null: `certificate`
/// @param trustedCa whose certificates are accepted; null: those that the system trusts
/// @param revoked certificates that are refused, as a CRL
/// @param clientCertAuth who connects has to show a certificate
/// @param auto certificate and key are made by the member itself, unless files are given
/// @param allowedNames common names that a certificate may have; empty: any
/// @param allowedHostnames names of which a certificate has to hold one; empty: any
/// @param skipClientSanVerification the address of who connects need not be in his certificate
/// @param cipherSuites for TLS 1.2, under Go's or IANA's names; empty: the safe ones
/// @param minVersion `TLS1.2`, `TLS1.3` or empty
/// @param maxVersion the same
/// @param selfSignedYears how long a certificate made by `auto` holds
public record TlsConfig(
    @Nullable Path certificate,
    @Nullable Path key,
    @Nullable Path clientCertificate,
    @Nullable Path clientKey,
    @Nullable Path trustedCa,
    @Nullable Path revoked,
    boolean clientCertAuth,
    boolean auto,
    List<String> allowedNames,
    List<String> allowedHostnames,
    boolean skipClientSanVerification,
    List<String> cipherSuites,
    String minVersion,
    String maxVersion,
    int selfSignedYears) {
  /// No certificate to show, and the system's authorities to trust.
  public static final TlsConfig NONE = new Builder().build();

  private static final List<String> VERSIONS = List.of("TLS1.2", "TLS1.3");

  /// Whether there is anything to serve or show by TLS.
  public boolean isSet() {
    return certificate != null || auto;
  }

  /// Whether those who connect must show a certificate. As in etcd, a CA file alone asks for one.
  public boolean asksForCertificate() {
    return clientCertAuth || trustedCa != null;
  }

  /// The same with another certificate to show.
  public TlsConfig withCertificate(Path chain, Path privateKey) {
    return new TlsConfig(
        chain,
        privateKey,
        clientCertificate,
        clientKey,
        trustedCa,
        revoked,
        clientCertAuth,
        auto,
        allowedNames,
        allowedHostnames,
        skipClientSanVerification,
        cipherSuites,
        minVersion,
        maxVersion,
        selfSignedYears);
  }

  /// Refuses versions that do not exist or contradict each other or the cipher suites.
  void requireVersions() throws ConfigException {
    for (String version : List.of(minVersion, maxVersion)) {
      ConfigException.require(
          version.isEmpty() || VERSIONS.contains(version),
          () ->
              "unexpected TLS version \"%s\" (must be one of: TLS1.2, TLS1.3)".formatted(version));
    }
    ConfigException.require(
        maxVersion.isEmpty() || minVersion.compareTo(maxVersion) <= 0,
        () ->
            "min version (%s) is greater than max version (%s)".formatted(minVersion, maxVersion));
    ConfigException.require(
        !minVersion.equals("TLS1.3") || cipherSuites.isEmpty(),
        () -> "cipher suites cannot be configured when only TLS1.3 is enabled");
  }

  /// Defaults: no TLS.
  public static final class Builder {
    private @Nullable Path certificate;
    private @Nullable Path key;
    private @Nullable Path clientCertificate;
    private @Nullable Path clientKey;
    private @Nullable Path trustedCa;
    private @Nullable Path revoked;
    private boolean clientCertAuth;
    private boolean auto;
    private List<String> allowedNames = List.of();
    private List<String> allowedHostnames = List.of();
    private boolean skipClientSanVerification;
    private List<String> cipherSuites = List.of();
    private String minVersion = "TLS1.2";
    private String maxVersion = "";
    private int selfSignedYears = 1;

    Builder() {}

    public Builder certificate(@Nullable Path chain, @Nullable Path privateKey) {
      certificate = chain;
      key = privateKey;
      return this;
    }

    public Builder clientCertificate(@Nullable Path chain, @Nullable Path privateKey) {
      clientCertificate = chain;
      clientKey = privateKey;
      return this;
    }

    public Builder certificateFile(@Nullable Path value) {
      return certificate(value, key);
    }

    public Builder keyFile(@Nullable Path value) {
      return certificate(certificate, value);
    }

    public Builder clientCertificateFile(@Nullable Path value) {
      return clientCertificate(value, clientKey);
    }

    public Builder clientKeyFile(@Nullable Path value) {
      return clientCertificate(clientCertificate, value);
    }

    public Builder trustedCa(@Nullable Path value) {
      trustedCa = value;
      return this;
    }

    public Builder revoked(@Nullable Path value) {
      revoked = value;
      return this;
    }

    public Builder clientCertAuth(boolean value) {
      clientCertAuth = value;
      return this;
    }

    public Builder auto(boolean value) {
      auto = value;
      return this;
    }

    public Builder allowedNames(List<String> value) {
      allowedNames = List.copyOf(value);
      return this;
    }

    public Builder allowedHostnames(List<String> value) {
      allowedHostnames = List.copyOf(value);
      return this;
    }

    public Builder skipClientSanVerification(boolean value) {
      skipClientSanVerification = value;
      return this;
    }

    public Builder cipherSuites(List<String> value) {
      cipherSuites = List.copyOf(value);
      return this;
    }

    public Builder versions(String min, String max) {
      minVersion = min;
      maxVersion = max;
      return this;
    }

    public Builder minVersion(String value) {
      return versions(value, maxVersion);
    }

    public Builder maxVersion(String value) {
      return versions(minVersion, value);
    }

    public Builder selfSignedYears(int value) {
      selfSignedYears = value;
      return this;
    }

    TlsConfig build() {
      return new TlsConfig(
          certificate,
          key,
          clientCertificate,
          clientKey,
          trustedCa,
          revoked,
          clientCertAuth,
          auto,
          allowedNames,
          allowedHostnames,
          skipClientSanVerification,
          cipherSuites,
          minVersion,
          maxVersion,
          selfSignedYears);
    }
  }
}
