package dev.etcdj.etcdutl;

import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.transport.MessageLimits;
import dev.etcdj.client.transport.Pings;
import dev.etcdj.client.transport.SrvLookup;
import dev.etcdj.client.transport.TlsOptions;
import dev.etcdj.etcdutl.undo.LiveCluster;
import dev.etcdj.proto.x509.LenientCertificateProvider;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import javax.naming.NamingException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// etcdctl's flags for reaching a cluster. Each may come from `ETCDCTL_<NAME>` instead.
final class UtlConnection {
  @Spec @Nullable CommandSpec spec;

  @Option(
      names = "--endpoints",
      paramLabel = "strings",
      split = ",",
      defaultValue = "127.0.0.1:2379",
      description = "Client addresses of the members")
  List<String> endpoints = new ArrayList<>();

  @Option(
      names = "--max-recv-bytes",
      paramLabel = "int",
      defaultValue = "16777216",
      description = "Largest response to accept, 0 for no limit")
  int responseBytes;

  @Option(
      names = "--auth-jwt-token",
      paramLabel = "string",
      description = "JWT to send instead of logging in")
  String token = "";

  @Option(
      names = "--cacert",
      paramLabel = "string",
      description = "CA bundle that verifies the members' certificates")
  Path caFile = UtlCommands.NO_PATH;

  @Option(names = "--cert", paramLabel = "string", description = "Client certificate")
  Path certFile = UtlCommands.NO_PATH;

  @Option(names = "--key", paramLabel = "string", description = "Key of the client certificate")
  Path keyFile = UtlCommands.NO_PATH;

  @Option(
      names = "--command-timeout",
      paramLabel = "duration",
      defaultValue = "5s",
      converter = UtlValues.Nanos.class,
      description = "Timeout of each request")
  long callNanos;

  @Option(
      names = "--dial-timeout",
      paramLabel = "duration",
      defaultValue = "2s",
      converter = UtlValues.Nanos.class,
      description = "Timeout of each attempt to connect")
  long dialNanos;

  @Option(
      names = "--keepalive-time",
      paramLabel = "duration",
      defaultValue = "2s",
      converter = UtlValues.Nanos.class,
      description = "Idle time after which a connection is checked")
  long pingNanos;

  @Option(
      names = "--keepalive-timeout",
      paramLabel = "duration",
      defaultValue = "6s",
      converter = UtlValues.Nanos.class,
      description = "Timeout of that check")
  long pingTimeoutNanos;

  @Option(
      names = "--discovery-srv",
      paramLabel = "string",
      description = "Domain whose SRV records name the endpoints")
  String domain = "";

  @Option(
      names = "--discovery-srv-name",
      paramLabel = "string",
      description = "Suffix of the service name in those records")
  String service = "";

  @Option(
      names = "--insecure-discovery",
      defaultValue = "true",
      fallbackValue = "true",
      description = "Accept SRV records without TLS")
  boolean allowsPlainRecords;

  @Option(
      names = "--insecure-skip-tls-verify",
      description = "Do not verify the members' certificates")
  boolean skipsVerify;

  @Option(
      names = "--insecure-transport",
      defaultValue = "true",
      fallbackValue = "true",
      description = "Use no TLS unless an endpoint or another flag asks for it")
  boolean allowsPlain;

  @Option(names = "--password", paramLabel = "string", description = "Password of --user")
  String password = "";

  @Option(
      names = "--user",
      paramLabel = "string",
      description = "username[:password]; a missing password is asked for")
  String user = "";

  /// Returns the given flags as words for a shell, each after a space, without secrets.
  String asArguments() {
    StringBuilder line = new StringBuilder();
    for (OptionSpec option : options()) {
      String name = option.longestName();
      if (!List.of("--password", "--auth-jwt-token").contains(name)) {
        for (String value : option.originalStringValues()) {
          line.append(' ').append(quote(name + "=" + (name.equals("--user") ? userName() : value)));
        }
      }
    }
    return line.toString();
  }

  /// Quotes `word` for a shell, if it needs that.
  static String quote(String word) {
    return word.matches("[\\w@%+=:,./-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }

  private List<OptionSpec> options() {
    return Objects.requireNonNull(spec).options();
  }

  /// @throws UtlFailure if a flag and its variable are both set, which etcdctl refuses too
  ClientConfig config(Map<String, String> environment) throws UtlFailure, IOException {
    List<String> line = new ArrayList<>();
    for (OptionSpec option : options()) {
      String name = option.longestName();
      String variable = "ETCDCTL_" + name.substring(2).toUpperCase(Locale.ROOT).replace('-', '_');
      String value = environment.getOrDefault(variable, "");
      List<String> given = option.originalStringValues();
      if (!value.isEmpty() && !given.isEmpty()) {
        throw new UtlFailure(
            UtlFailure.BAD_ARGUMENTS,
            "both %s and %s are set: unset one".formatted(name, variable));
      }
      (value.isEmpty() ? given : List.of(value)).forEach(each -> line.add(name + "=" + each));
    }
    UtlConnection merged = new UtlConnection();
    UtlCommandLine.parse(UtlCommandLine.of(merged), line);
    return merged.config();
  }

  private ClientConfig config() throws UtlFailure, IOException {
    ClientConfig.Builder config =
        ClientConfig.builder()
            .endpoints(domain.isEmpty() ? endpoints : discover())
            .connectTimeout(Duration.ofNanos(dialNanos))
            .callTimeout(Duration.ofNanos(callNanos))
            .pings(new Pings(Duration.ofNanos(pingNanos), Duration.ofNanos(pingTimeoutNanos)))
            .limits(
                new MessageLimits(
                    Integer.MAX_VALUE, responseBytes > 0 ? responseBytes : Integer.MAX_VALUE));
    TlsOptions tls =
        LiveCluster.tls(
            UtlCommands.orNull(caFile),
            UtlCommands.orNull(certFile),
            UtlCommands.orNull(keyFile),
            skipsVerify);
    if (!allowsPlain || !tls.equals(TlsOptions.SYSTEM)) {
      LenientCertificateProvider.install();
      config.tls(tls);
    }
    if (!token.isEmpty()) {
      config.tokens(() -> token);
    } else if (!user.isEmpty()) {
      config.user(userName(), password.isEmpty() ? otherPassword() : password);
    }
    return config.build();
  }

  private List<String> discover() throws UtlFailure {
    try {
      return new SrvLookup()
          .endpoints(domain, service).stream()
              .filter(endpoint -> allowsPlainRecords || !endpoint.startsWith("http://"))
              .toList();
    } catch (NamingException e) {
      throw new UtlFailure(UtlFailure.ERROR, "dns lookup errors: " + e.getMessage());
    }
  }

  private String userName() {
    return password.isEmpty() ? user.split(":", 2)[0] : user;
  }

  /// Returns the password in `--user`, or asks for one.
  private String otherPassword() throws UtlFailure {
    if (user.contains(":")) {
      return user.split(":", 2)[1];
    }
    Console terminal = System.console();
    char[] typed =
        terminal == null || !terminal.isTerminal() ? null : terminal.readPassword("Password: ");
    if (typed == null) {
      throw new UtlFailure(
          UtlFailure.BAD_ARGUMENTS, "--user needs a password: set ETCDCTL_PASSWORD");
    }
    return new String(typed);
  }
}
