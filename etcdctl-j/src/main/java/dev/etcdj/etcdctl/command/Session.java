package dev.etcdj.etcdctl.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.transport.TlsOptions;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.console.ProcessUser;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Discovery;
import dev.etcdj.etcdctl.flags.GlobalFlags;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.inspect.EndpointDiagnosis;
import dev.etcdj.etcdctl.output.Answer;
import dev.etcdj.etcdctl.output.Printer;
import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.etcdctl.text.LogLine;
import dev.etcdj.etcdctl.text.RawText;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// One run of a command: the console, the global flags, and a client that is opened when the
/// command first wants it. Environment and global flags are looked at only then, so a command's
/// complaint about its own arguments comes first.
public final class Session implements AutoCloseable {
  private final Console console;
  private final Arguments arguments;
  private @Nullable GlobalFlags globals;
  private @Nullable Client client;
  private @Nullable Printer printer;
  private @Nullable List<String> endpoints;

  private final Login login = new Login();
  private final List<ClusterInspector> inspectors = new ArrayList<>();

  /// The endpoints for which a client was opened.
  private final Set<String> contacted = new LinkedHashSet<>();

  /// This session and those with other clusters.
  private final List<Session> sessions = new ArrayList<>(List.of(this));

  /// What requests carry; read by the client's threads.
  private volatile @Nullable String token;

  /// For a command with these arguments.
  public Session(Console console, Arguments arguments) {
    this.console = console;
    this.arguments = arguments;
  }

  /// Streams and environment.
  public Console console() {
    return console;
  }

  /// The global flags in force.
  public GlobalFlags globals() {
    GlobalFlags known = globals;
    if (known == null) {
      known = GlobalFlags.resolve(arguments, console);
      globals = known;
      if (known.arguments().is("debug")) {
        known.dump().forEach(console::errorLine);
      }
      printer = Printer.of(console, known.arguments());
    }
    return known;
  }

  /// How to print answers.
  public Printer printer() {
    globals();
    if (printer == null) {
      throw new IllegalStateException("globals() sets the printer");
    }
    return printer;
  }

  /// The printer for a report.
  ///
  /// @throws Failure if its format has no reports, so that no member is asked in vain
  public Printer reportPrinter() {
    String format = printer().format();
    if (!List.of("simple", "table", "json").contains(format)) {
      throw new Failure(Failure.BAD_FEATURE, format + " not supported as output format");
    }
    return printer();
  }

  /// Endpoints as given, or those that the domain of `--discovery-srv` names.
  ///
  /// @throws Failure if there is none, because a command that visits each would do nothing
  public List<String> endpoints() {
    requireAny(endpointsOrNone());
    return endpointsOrNone();
  }

  private static void requireAny(List<String> endpoints) {
    if (endpoints.stream().allMatch(String::isBlank)) {
      throw new Failure(Failure.BAD_CONNECTION, "etcdclient: no available endpoints");
    }
  }

  List<String> endpointsOrNone() {
    List<String> known = endpoints;
    if (known == null) {
      known = Discovery.endpoints(globals().arguments(), console::errorLine);
      if (known.isEmpty()) {
        known = globals().arguments().list("endpoints");
      }
      endpoints = known;
    }
    return known;
  }

  /// A session with another cluster, on the same console.
  ///
  /// @param changes global flags that differ there; empty: not given there
  Session elsewhere(Map<String, String> changes) {
    Arguments here = globals().arguments();
    Map<String, String> given = new HashMap<>(here.given());
    given.putAll(changes);
    given.values().removeIf(String::isEmpty);
    Session other = new Session(console, arguments);
    other.globals =
        new GlobalFlags(
            new Arguments(Map.copyOf(given), here.flags(), here.positional(), here.executed()));
    other.printer = printer();
    sessions.add(other);
    return other;
  }

  /// The client of all endpoints; opened on the first call.
  public Client client() {
    Client open = client;
    if (open == null) {
      open = open(endpoints());
      client = open;
    }
    return open;
  }

  /// A client of these endpoints with the global flags' settings; the caller closes it.
  public Client open(List<String> endpoints) {
    requireAny(endpoints);
    Client open;
    try {
      open = Client.open(config(endpoints));
    } catch (IllegalArgumentException e) {
      throw new Failure(Failure.BAD_CONNECTION, String.valueOf(e.getMessage()));
    } catch (UncheckedIOException e) {
      throw new Failure(
          Failure.BAD_ARGS, "tls: " + Objects.requireNonNull(e.getCause()).getMessage());
    }
    contacted.addAll(endpoints);
    try {
      if (token == null) {
        token = login.token(open, globals().arguments(), console);
      }
      return open;
    } catch (Failure e) {
      open.close();
      throw e;
    }
  }

  /// Logs in again with the same password, for commands that outlive their token. If that fails,
  /// the old token stays, and the request that uses it reports the problem. Any thread may call it
  /// once the client is open.
  public void logInAgain() {
    try {
      token = login.token(client(), globals().arguments(), console);
    } catch (Failure e) {
      // The next request fails for its token, and tries again.
    }
  }

  /// Logs in, and returns an inspector whose calls have `--command-timeout`.
  public ClusterInspector inspector(boolean wholeCluster) {
    return inspector(wholeCluster, globals().duration("command-timeout"));
  }

  /// Logs in, and returns an inspector that is closed with the session.
  ///
  /// @param wholeCluster whether it asks all members, or only those at the endpoints
  /// @param timeout of each call
  public ClusterInspector inspector(boolean wholeCluster, Duration timeout) {
    var _ = client();
    return inspectorWithoutLogin(wholeCluster, timeout);
  }

  /// The same for a cluster that cannot process a login, because it has no leader.
  public ClusterInspector inspectorWithoutLogin(boolean wholeCluster, Duration timeout) {
    ClusterInspector inspector =
        new ClusterInspector(config(endpoints()), wholeCluster, timeout, this::logInAgain);
    inspectors.add(inspector);
    return inspector;
  }

  private ClientConfig config(List<String> endpoints) {
    return globals().clientConfig(endpoints).tls(tls()).tokens(() -> token).build();
  }

  /// How to talk TLS; null: plain text, unless an endpoint asks for TLS.
  @Nullable TlsOptions tls() {
    Arguments values = globals().arguments();
    for (String name : List.of("cert", "key", "cacert")) {
      if (values.has(name) && values.text(name).isEmpty()) {
        throw new Failure(Failure.BAD_ARGS, "empty string is passed to --" + name + " option");
      }
    }
    if (values.has("cert") != values.has("key")) {
      throw new Failure(
          Failure.BAD_ARGS,
          "KeyFile and CertFile must both be present[key: "
              + values.text("key")
              + ", cert: "
              + values.text("cert")
              + "]");
    }
    File certFile = file(values, "cert");
    File keyFile = file(values, "key");
    File caFile = file(values, "cacert");
    boolean skipVerify = values.is("insecure-skip-tls-verify");
    if (caFile == null
        && certFile == null
        && keyFile == null
        && !skipVerify
        && values.is("insecure-transport")) {
      return null;
    }
    return new TlsOptions(caFile, certFile, keyFile, skipVerify);
  }

  private static @Nullable File file(Arguments values, String name) {
    if (!values.has(name)) {
      return null;
    }
    String path = values.text(name);
    if (!RawText.isNative(path)) {
      throw new Failure(
          Failure.BAD_ARGS,
          "open " + path + ": the JVM cannot encode this name; use a symbolic link");
    }
    File file = new File(path);
    if (!file.exists()) {
      throw new Failure(
          Failure.BAD_ARGS, ProcessUser.addTo("open " + path + ": no such file or directory"));
    }
    if (!file.canRead()) {
      throw new Failure(
          Failure.BAD_ARGS, ProcessUser.addTo("open " + path + ": permission denied"));
    }
    if (file.isDirectory()) {
      throw new Failure(Failure.BAD_ARGS, ProcessUser.addTo("read " + path + ": is a directory"));
    }
    if (!name.equals("cacert") && lacksPem(file)) {
      String input = name.equals("cert") ? "certificate" : "key";
      throw new Failure(
          Failure.BAD_ARGS,
          ProcessUser.addTo("tls: failed to find any PEM data in " + input + " input", path));
    }
    return file;
  }

  /// A pipe can be read only once, so it is left to the client.
  private static boolean lacksPem(File file) {
    try {
      return file.isFile() && !Files.readString(file.toPath(), ISO_8859_1).contains("-----BEGIN ");
    } catch (IOException e) {
      throw new Failure(Failure.BAD_ARGS, "read " + file + ": " + e.getMessage());
    }
  }

  /// Waits for an answer.
  ///
  /// @throws Failure with exit 1 and the server's text
  public <T> T await(CompletableFuture<T> answer) {
    try {
      return get(answer);
    } catch (EtcdException e) {
      throw failure(e);
    }
  }

  /// Waits for an answer, and prints it.
  ///
  /// @param simple prints it in the simple format
  <T> void print(CompletableFuture<T> call, Consumer<T> simple) {
    printer().print(await(Answer.of(call)), simple);
  }

  /// The same for an answer whose simple form is `line`.
  void print(CompletableFuture<?> call, String line) {
    print(call, _ -> console.line(line));
  }

  /// What ends a command whose request failed.
  public static Failure failure(EtcdException refused) {
    return new Failure(Failure.ERROR, ErrorText.of(refused));
  }

  /// Waits for an answer, for commands that say more about a failure.
  ///
  /// @throws EtcdException as the client has it
  public static <T> T get(CompletableFuture<T> answer) {
    try {
      return answer.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof EtcdException refused) {
        throw refused;
      }
      if (e.getCause() instanceof RuntimeException bug) {
        throw bug;
      }
      throw new IllegalStateException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new Failure(Failure.INTERRUPTED, "interrupted");
    }
  }

  /// The same failure. When it means that no response came, the endpoints are tried again first,
  /// and the cause is reported for each: on a terminal below the error, else in a log line before
  /// it, so that the last line is etcdctl's.
  public Failure explained(Failure failure) {
    if (!isUnanswered(failure.text())) {
      return failure;
    }
    Map<String, Optional<String>> causes = new LinkedHashMap<>();
    for (Session session : sessions) {
      causes.putAll(session.diagnose(List.copyOf(session.contacted)));
    }
    if (!isTerminal()) {
      causes.forEach(this::report);
      return failure;
    }
    StringBuilder text = new StringBuilder(failure.text());
    causes.forEach((endpoint, cause) -> text.append('\n').append(forPerson(endpoint, cause)));
    return new Failure(failure.exitCode(), text.toString());
  }

  /// Reports why `endpoint` cannot be reached, when `error` means that no response came from it.
  /// For commands that go on with other endpoints.
  void explain(String endpoint, String error) {
    if (isUnanswered(error)) {
      diagnose(List.of(endpoint)).forEach(this::report);
      contacted.clear(); // the command's last failure needs no second report
    }
  }

  /// Whether the text of an error means that no response came.
  public static boolean isUnanswered(String error) {
    return error.contains(RpcError.CONTEXT_DEADLINE_EXCEEDED.text())
        || error.contains("rpc error: code = Unavailable");
  }

  private static boolean isTerminal() {
    java.io.Console terminal = System.console();
    return terminal != null && terminal.isTerminal();
  }

  /// Tries all endpoints at the same time.
  private Map<String, Optional<String>> diagnose(List<String> suspects) {
    Map<String, CompletableFuture<Optional<String>>> running = new LinkedHashMap<>();
    for (String endpoint : suspects) {
      TlsOptions tls = tls();
      Duration timeout = globals().duration("dial-timeout");
      running.put(
          endpoint,
          CompletableFuture.supplyAsync(
              () -> EndpointDiagnosis.of(endpoint, tls, timeout), Thread::startVirtualThread));
    }
    Map<String, Optional<String>> causes = new LinkedHashMap<>();
    running.forEach((endpoint, cause) -> causes.put(endpoint, cause.join()));
    return causes;
  }

  private void report(String endpoint, Optional<String> cause) {
    if (isTerminal()) {
      console.errorLine(forPerson(endpoint, cause));
    } else if (cause.isPresent()) {
      console.errorLine(
          LogLine.of(
              "warn",
              "retrying of unary invoker failed",
              List.of(Map.entry("target", endpoint), Map.entry("error", cause.get()))));
    }
  }

  private static String forPerson(String endpoint, Optional<String> cause) {
    return "  "
        + endpoint
        + ": "
        + cause.orElse("the connection works, but no response came in time");
  }

  @Override
  public void close() {
    for (ClusterInspector inspector : inspectors) {
      inspector.close();
    }
    if (client != null) {
      client.close();
    }
    console.flush();
  }
}
