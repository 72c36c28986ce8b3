package dev.etcdj.etcdctl.command;

import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.transport.TlsOptions;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.GlobalFlags;
import dev.etcdj.etcdctl.flags.TlsFlags;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.output.Answer;
import dev.etcdj.etcdctl.output.Printer;
import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.proto.status.EtcdException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
  private final ConnectionFailures failures;
  private @Nullable GlobalFlags globals;
  private @Nullable Client client;
  private @Nullable Printer printer;
  private @Nullable List<String> endpoints;

  private final Login login = new Login();
  private final List<ClusterInspector> inspectors = new ArrayList<>();

  /// What requests carry; read by the client's threads.
  private volatile @Nullable String token;

  /// For a command with these arguments.
  public Session(Console console, Arguments arguments) {
    this(console, arguments, new ConnectionFailures(console));
  }

  private Session(Console console, Arguments arguments, ConnectionFailures failures) {
    this.failures = failures;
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
      known = globals().endpoints(console);
      endpoints = known;
    }
    return known;
  }

  /// A session with another cluster, on the same console.
  ///
  /// @param changes global flags that differ there; empty: not given there
  Session elsewhere(Map<String, String> changes) {
    Session other = new Session(console, arguments, failures);
    other.globals = new GlobalFlags(globals().arguments().changed(changes));
    other.printer = printer();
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
    endpoints.forEach(endpoint -> failures.contacted(endpoint, globals()));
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
    return globals().clientConfig(endpoints).tokens(() -> token).build();
  }

  /// How to talk TLS; null: plain text, unless an endpoint asks for TLS.
  @Nullable TlsOptions tls() {
    return TlsFlags.options(globals().arguments());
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
      throw Failure.interrupted();
    }
  }

  /// See [ConnectionFailures#explained].
  public Failure explained(Failure failure) {
    return failures.explained(failure);
  }

  /// See [ConnectionFailures#explain].
  void explain(String endpoint, String error) {
    failures.explain(endpoint, globals(), error);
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
