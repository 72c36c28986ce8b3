package dev.etcdj.server.config.flags;

import static dev.etcdj.server.config.flags.ValueType.BOOL;
import static dev.etcdj.server.config.flags.ValueType.COUNT;
import static dev.etcdj.server.config.flags.ValueType.LIST;
import static dev.etcdj.server.config.flags.ValueType.NAMES;
import static dev.etcdj.server.config.flags.ValueType.ORIGINS;
import static dev.etcdj.server.config.flags.ValueType.SECONDS;
import static dev.etcdj.server.config.flags.ValueType.TEXT;
import static dev.etcdj.server.config.flags.ValueType.YEARS;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.TlsConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Certificates of clients' and peers' ports, and who may call.
final class SecurityFlags {
  private static final String CLIENT = "client-transport-security.";
  private static final String PEER = "peer-transport-security.";

  static final List<Setting<?>> ALL =
      List.of(
          clients(
              "cert-file",
              TEXT,
              "",
              "TLS server certificate file for client connections.",
              (c, v) -> c.certificateFile(path(v))),
          clients(
              "key-file",
              TEXT,
              "",
              "Private key file of --cert-file.",
              (c, v) -> c.keyFile(path(v))),
          clients(
              "client-cert-auth",
              BOOL,
              "false",
              "Require clients to present a certificate signed by a trusted CA.",
              (c, v) -> c.clientCertAuth(v)),
          clients(
              "client-cert-file",
              TEXT,
              "",
              "Checked at start but never presented: etcd uses it for the connection of its JSON"
                  + " gateway to the client port, and etcd-j's needs none.",
              (c, v) -> c.clientCertificateFile(path(v))),
          clients(
              "client-key-file",
              TEXT,
              "",
              "Private key file of --client-cert-file.",
              (c, v) -> c.clientKeyFile(path(v))),
          clients(
                  "client-crl-file",
                  TEXT,
                  "",
                  "Certificate revocation list (CRL) file for client certificates.",
                  (c, v) -> c.revoked(path(v)))
              .at("ClientTLSInfo.CRLFile"),
          clients(
                  "client-cert-allowed-hostname",
                  LIST,
                  "",
                  "Allowed host names: a client certificate must be valid for one of them.",
                  (c, v) -> c.allowedHostnames(v))
              .at(CLIENT + "allowed-hostname"),
          clients(
              "trusted-ca-file",
              TEXT,
              "",
              "CA certificate file that verifies client certificates.",
              (c, v) -> c.trustedCa(path(v))),
          clients(
              "auto-tls",
              BOOL,
              "false",
              "Generate a self-signed certificate for client connections.",
              (c, v) -> c.auto(v)),
          peers(
              "cert-file",
              TEXT,
              "",
              "TLS certificate file for peer connections.",
              (c, v) -> c.certificateFile(path(v))),
          peers(
              "key-file",
              TEXT,
              "",
              "Private key file of --peer-cert-file.",
              (c, v) -> c.keyFile(path(v))),
          peers(
              "client-cert-auth",
              BOOL,
              "false",
              "Require peers to present a certificate signed by a trusted CA.",
              (c, v) -> c.clientCertAuth(v)),
          peers(
              "client-cert-file",
              TEXT,
              "",
              "Client certificate file for outgoing peer connections; empty:"
                  + " --peer-cert-file.",
              (c, v) -> c.clientCertificateFile(path(v))),
          peers(
              "client-key-file",
              TEXT,
              "",
              "Private key file of --peer-client-cert-file.",
              (c, v) -> c.clientKeyFile(path(v))),
          peers(
              "trusted-ca-file",
              TEXT,
              "",
              "CA certificate file that verifies peer certificates.",
              (c, v) -> c.trustedCa(path(v))),
          peers(
                  "cert-allowed-cn",
                  LIST,
                  "",
                  "Allowed common names (CN): a peer certificate must have one of them.",
                  (c, v) -> c.allowedNames(v))
              .at(PEER + "allowed-cn"),
          peers(
                  "cert-allowed-hostname",
                  LIST,
                  "",
                  "Allowed host names: a peer certificate must be valid for one of them.",
                  (c, v) -> c.allowedHostnames(v))
              .at(PEER + "allowed-hostname"),
          peers(
              "auto-tls",
              BOOL,
              "false",
              "Generate a self-signed certificate for peer connections.",
              (c, v) -> c.auto(v)),
          peers(
                  "crl-file",
                  TEXT,
                  "",
                  "Certificate revocation list (CRL) file for peer certificates.",
                  (c, v) -> c.revoked(path(v)))
              .at("PeerTLSInfo.CRLFile"),
          peers(
              "skip-client-san-verification",
              BOOL,
              "false",
              "Do not check a connecting peer's address against the SANs of its" + " certificate.",
              (c, v) -> c.skipClientSanVerification(v)),
          both(
              "self-signed-cert-validity",
              YEARS,
              "1",
              "Years until a certificate generated by --auto-tls or --peer-auto-tls" + " expires.",
              (c, v) -> c.selfSignedYears(v)),
          both(
              "cipher-suites",
              LIST,
              "",
              "Allowed TLS 1.2 cipher suites, by their names in Go; empty: secure" + " defaults.",
              (c, v) -> c.cipherSuites(v)),
          both(
              "tls-min-version",
              TEXT,
              "TLS1.2",
              "Minimum TLS version: TLS1.2 or TLS1.3.",
              (c, v) -> c.minVersion(v)),
          both(
              "tls-max-version",
              TEXT,
              "",
              "Maximum TLS version; empty: the newest supported.",
              (c, v) -> c.maxVersion(v)),
          Setting.of(
              "cors",
              ORIGINS,
              "*",
              "Origins allowed to make cross-origin (CORS) requests; *: all.",
              (all, v) -> all.http(c -> c.corsOrigins(v))),
          Setting.of(
              "host-whitelist",
              NAMES,
              "*",
              "Host names accepted in HTTP requests without TLS; *: all.",
              (all, v) -> all.http(c -> c.hostWhitelist(v))),
          Setting.of(
              "auth-file",
              TEXT,
              "",
              "YAML file of users and roles that the member creates and keeps up to date; enables"
                  + " authentication.",
              (all, v) -> all.auth(c -> c.file(v.isEmpty() ? null : Path.of(v)))),
          Setting.of(
              "auth-token",
              TEXT,
              "simple",
              "Type of auth token: simple, or jwt with its options.",
              (all, v) -> all.auth(c -> c.token(v))),
          Setting.of(
              "auth-token-ttl",
              SECONDS,
              "300",
              "Seconds after which an unused simple token expires.",
              (all, v) -> all.auth(c -> c.simpleTokenSeconds(v))),
          Setting.of(
              "bcrypt-cost",
              COUNT,
              "10",
              "bcrypt cost for hashing passwords, from 4 to 31.",
              (all, v) -> all.auth(c -> c.bcryptCost(v))));

  private SecurityFlags() {}

  private static <T> Setting<T> clients(
      String name,
      ValueType<T> type,
      String byDefault,
      String meaning,
      BiConsumer<TlsConfig.Builder, T> target) {
    return Setting.of(name, type, byDefault, meaning, onClients(target)).at(CLIENT + name);
  }

  private static <T> Setting<T> peers(
      String name,
      ValueType<T> type,
      String byDefault,
      String meaning,
      BiConsumer<TlsConfig.Builder, T> target) {
    return Setting.of("peer-" + name, type, byDefault, meaning, onPeers(target)).at(PEER + name);
  }

  private static <T> Setting<T> both(
      String name,
      ValueType<T> type,
      String byDefault,
      String meaning,
      BiConsumer<TlsConfig.Builder, T> target) {
    return Setting.of(name, type, byDefault, meaning, onClients(target).andThen(onPeers(target)));
  }

  private static <T> BiConsumer<ServerConfig.Builder, T> onClients(
      BiConsumer<TlsConfig.Builder, T> target) {
    return (all, v) -> all.clients(c -> c.tls(tls -> target.accept(tls, v)));
  }

  private static <T> BiConsumer<ServerConfig.Builder, T> onPeers(
      BiConsumer<TlsConfig.Builder, T> target) {
    return (all, v) -> all.peers(c -> c.tls(tls -> target.accept(tls, v)));
  }

  private static @Nullable Path path(String text) {
    return text.isEmpty() ? null : Path.of(text);
  }
}
