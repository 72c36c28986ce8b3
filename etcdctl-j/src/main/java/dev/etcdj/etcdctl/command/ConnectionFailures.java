package dev.etcdj.etcdctl.command;

import dev.etcdj.client.transport.TlsOptions;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.GlobalFlags;
import dev.etcdj.etcdctl.flags.TlsFlags;
import dev.etcdj.etcdctl.inspect.EndpointDiagnosis;
import dev.etcdj.etcdctl.text.LogLine;
import dev.etcdj.proto.status.RpcError;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Finds out why endpoints have not responded to a command, and reports it.
public final class ConnectionFailures {
  private final Console console;

  /// The endpoints for which a client was opened, each with the flags of its cluster.
  private final Map<String, GlobalFlags> contacted = new LinkedHashMap<>();

  ConnectionFailures(Console console) {
    this.console = console;
  }

  void contacted(String endpoint, GlobalFlags flags) {
    contacted.put(endpoint, flags);
  }

  /// The same failure. When it means that no response came, the endpoints are tried again first,
  /// and the cause is reported for each: on a terminal below the error, else in a log line before
  /// it, so that the last line is etcdctl's.
  Failure explained(Failure failure) {
    if (!isUnanswered(failure.text())) {
      return failure;
    }
    Map<String, Optional<String>> causes = diagnose(contacted);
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
  void explain(String endpoint, GlobalFlags flags, String error) {
    if (isUnanswered(error)) {
      diagnose(Map.of(endpoint, flags)).forEach(this::report);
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
  private static Map<String, Optional<String>> diagnose(Map<String, GlobalFlags> suspects) {
    Map<String, CompletableFuture<Optional<String>>> running = new LinkedHashMap<>();
    for (var suspect : suspects.entrySet()) {
      String endpoint = suspect.getKey();
      TlsOptions tls = TlsFlags.options(suspect.getValue().arguments());
      Duration timeout = suspect.getValue().duration("dial-timeout");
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
}
