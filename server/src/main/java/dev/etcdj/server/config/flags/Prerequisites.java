package dev.etcdj.server.config.flags;

import dev.etcdj.server.config.CompactionConfig;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.TlsConfig;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The flags that have an effect only together with another setting.
final class Prerequisites {
  private Prerequisites() {}

  /// What the flag needs and `config` lacks.
  ///
  /// @param name the flag's current name
  static Optional<String> missing(String name, ServerConfig config) {
    return switch (name) {
      case "log-rotation-config-json" ->
          unless(config.logs().rotation() != null, "--enable-log-rotation");
      case "audit-log-rotation-config-json" ->
          unless(config.logs().audit() != null, "--audit-log-path");
      case "auto-compaction-mode" ->
          unless(
              !(config.compaction().auto() instanceof CompactionConfig.Auto.Off),
              "--auto-compaction-retention");
      case "compact-hash-check-time" ->
          unless(
              config.features().has(Feature.COMPACT_HASH_CHECK),
              "--feature-gates=CompactHashCheck=true");
      case "auth-token-ttl" ->
          unless(!config.auth().token().startsWith("jwt"), "--auth-token=simple");
      case "self-signed-cert-validity" ->
          unless(
              config.clients().tls().auto() || config.peers().tls().auto(),
              "--auto-tls or --peer-auto-tls");
      case "client-cert-auth", "trusted-ca-file", "auto-tls" -> clientTls(config);
      case "client-crl-file", "client-cert-allowed-hostname" ->
          clientTls(config)
              .or(() -> unless(verifies(config.clients().tls()), "--client-cert-auth"));
      case "peer-client-cert-auth" -> peerTls(config);
      case "peer-cert-allowed-cn", "peer-cert-allowed-hostname" ->
          peerTls(config)
              .or(
                  () ->
                      unless(
                          verifies(config.peers().tls()),
                          "--peer-client-cert-auth to check the peers that connect"));
      case "discovery-srv-name" -> unless(config.cluster().srv() != null, "--discovery-srv");
      case "discovery-srv", "backup-url" -> Optional.empty();
      default -> missingForGroup(name, config);
    };
  }

  private static Optional<String> missingForGroup(String name, ServerConfig config) {
    URI backup = config.backup().url();
    if (name.startsWith("backup-s3-") && backup != null) {
      return unless(!backup.getScheme().equals("file"), "an s3:// URL in --backup-url");
    }
    if (name.startsWith("backup-")) {
      return unless(backup != null, "--backup-url");
    }
    if (name.startsWith("auto-join-")) {
      return unless(config.cluster().autoJoin().enabled(), "--auto-join");
    }
    if (name.startsWith("distributed-tracing-")) {
      return unless(config.tracing().enabled(), "--enable-distributed-tracing");
    }
    if (name.startsWith("discovery-")) {
      return unless(config.cluster().registry() != null, "--discovery-endpoints");
    }
    return Optional.empty();
  }

  private static Optional<String> clientTls(ServerConfig config) {
    return unless(
        Stream.of(config.clients().urls(), config.http().urls(), config.http().metricsUrls())
            .anyMatch(Prerequisites::hasTls),
        "an https URL in --listen-client-urls");
  }

  private static Optional<String> peerTls(ServerConfig config) {
    return unless(hasTls(config.peers().urls()), "an https URL in --listen-peer-urls");
  }

  private static boolean hasTls(List<URI> urls) {
    return urls.stream().map(URI::getScheme).anyMatch(List.of("https", "unixs")::contains);
  }

  /// Whether a listener asks its callers for a certificate.
  private static boolean verifies(TlsConfig tls) {
    return tls.clientCertAuth() || tls.trustedCa() != null;
  }

  private static Optional<String> unless(boolean present, String prerequisite) {
    return present ? Optional.empty() : Optional.of(prerequisite);
  }
}
