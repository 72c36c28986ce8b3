package dev.etcdj.server.flags;

import static dev.etcdj.server.flags.ValueType.BOOL;
import static dev.etcdj.server.flags.ValueType.COUNT;
import static dev.etcdj.server.flags.ValueType.LIST;
import static dev.etcdj.server.flags.ValueType.NAMES;
import static dev.etcdj.server.flags.ValueType.ORIGINS;
import static dev.etcdj.server.flags.ValueType.TEXT;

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
              "Certificate shown to clients.",
              (c, v) -> c.certificateFile(path(v))),
          clients("key-file", TEXT, "", "Key of that certificate.", (c, v) -> c.keyFile(path(v))),
          clients(
              "client-cert-auth",
              BOOL,
              "false",
              "Clients have to show a certificate.",
              (c, v) -> c.clientCertAuth(v)),
          clients(
              "client-cert-file",
              TEXT,
              "",
              "Certificate for connections to the own client port.",
              (c, v) -> c.clientCertificateFile(path(v))),
          clients(
              "client-key-file",
              TEXT,
              "",
              "Key of that certificate.",
              (c, v) -> c.clientKeyFile(path(v))),
          clients(
                  "client-crl-file",
                  TEXT,
                  "",
                  "Certificates of clients that are revoked.",
                  (c, v) -> c.revoked(path(v)))
              .at("ClientTLSInfo.CRLFile"),
          clients(
                  "client-cert-allowed-hostname",
                  LIST,
                  "",
                  "Names of which a client's certificate has to hold one.",
                  (c, v) -> c.allowedHostnames(v))
              .at(CLIENT + "allowed-hostname"),
          clients(
              "trusted-ca-file",
              TEXT,
              "",
              "Whose certificates clients may have.",
              (c, v) -> c.trustedCa(path(v))),
          clients(
              "auto-tls",
              BOOL,
              "false",
              "Make a certificate for the client port.",
              (c, v) -> c.auto(v)),
          peers(
              "cert-file",
              TEXT,
              "",
              "Certificate shown to other members.",
              (c, v) -> c.certificateFile(path(v))),
          peers("key-file", TEXT, "", "Key of that certificate.", (c, v) -> c.keyFile(path(v))),
          peers(
              "client-cert-auth",
              BOOL,
              "false",
              "Other members have to show a certificate.",
              (c, v) -> c.clientCertAuth(v)),
          peers(
              "client-cert-file",
              TEXT,
              "",
              "Certificate for connections to other members; empty: --peer-cert-file.",
              (c, v) -> c.clientCertificateFile(path(v))),
          peers(
              "client-key-file",
              TEXT,
              "",
              "Key of that certificate.",
              (c, v) -> c.clientKeyFile(path(v))),
          peers(
              "trusted-ca-file",
              TEXT,
              "",
              "Whose certificates members may have.",
              (c, v) -> c.trustedCa(path(v))),
          peers(
                  "cert-allowed-cn",
                  LIST,
                  "",
                  "Common names of which a member's certificate has to have one.",
                  (c, v) -> c.allowedNames(v))
              .at(PEER + "allowed-cn"),
          peers(
                  "cert-allowed-hostname",
                  LIST,
                  "",
                  "Names of which a member's certificate has to hold one.",
                  (c, v) -> c.allowedHostnames(v))
              .at(PEER + "allowed-hostname"),
          peers(
              "auto-tls",
              BOOL,
              "false",
              "Make a certificate for the peer port.",
              (c, v) -> c.auto(v)),
          peers(
                  "crl-file",
                  TEXT,
                  "",
                  "Certificates of members that are revoked.",
                  (c, v) -> c.revoked(path(v)))
              .at("PeerTLSInfo.CRLFile"),
          peers(
              "skip-client-san-verification",
              BOOL,
              "false",
              "A member's address need not be in its certificate.",
              (c, v) -> c.skipClientSanVerification(v)),
          both(
              "self-signed-cert-validity",
              COUNT,
              "1",
              "Years for which certificates made by the member hold.",
              (c, v) -> c.selfSignedYears(v)),
          both(
              "cipher-suites",
              LIST,
              "",
              "Cipher suites of TLS 1.2, under Go's names; empty: the safe ones.",
              (c, v) -> c.cipherSuites(v)),
          both(
              "tls-min-version",
              TEXT,
              "TLS1.2",
              "Lowest version: TLS1.2 or TLS1.3.",
              (c, v) -> c.minVersion(v)),
          both(
              "tls-max-version",
              TEXT,
              "",
              "Highest version; empty: the newest.",
              (c, v) -> c.maxVersion(v)),
          Setting.of(
              "cors",
              ORIGINS,
              "*",
              "Pages from which browsers may call; *: all.",
              (all, v) -> all.http(c -> c.corsOrigins(v))),
          Setting.of(
              "host-whitelist",
              NAMES,
              "*",
              "Names by which HTTP clients without TLS may call the member; *: any.",
              (all, v) -> all.http(c -> c.hostWhitelist(v))),
          Setting.of(
              "auth-token",
              TEXT,
              "simple",
              "Kind of the tokens of users: simple, or jwt and its options.",
              (all, v) -> all.auth(c -> c.token(v))),
          Setting.of(
              "auth-token-ttl",
              COUNT,
              "300",
              "Seconds after which a simple token that nobody used is forgotten.",
              (all, v) -> all.auth(c -> c.simpleTokenSeconds(v))),
          Setting.of(
              "bcrypt-cost",
              COUNT,
              "10",
              "Cost of a password's hash, 4 to 31.",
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
