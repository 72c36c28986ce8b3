package dev.etcdj.etcdctl.command;

import dev.etcdj.client.Client;
import dev.etcdj.client.maintenance.BackupStatusResponse;
import dev.etcdj.client.maintenance.Maintenance;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.output.EndpointAnswer.Backup;
import dev.etcdj.etcdctl.output.Printer;
import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/// `backup`: the commands for the continuous backup of an etcd-j cluster.
public final class BackupCommands {
  private BackupCommands() {}

  /// `backup status`.
  public static CtlCommand status() {
    return new CtlCommand(
        "backup status",
        "",
        "Prints whether the continuous backup can be restored, and exits with 1 unless every"
            + " endpoint says so",
        List.of(Endpoints.CLUSTER),
        BackupCommands::status);
  }

  /// `backup snapshot`.
  public static CtlCommand snapshot() {
    return action(
        "backup snapshot",
        "Uploads a new snapshot to the continuous backup, and waits until it is complete",
        Maintenance::backupSnapshot);
  }

  /// `backup claim`.
  public static CtlCommand claim() {
    return action(
        "backup claim",
        "Continues another cluster's backup with this cluster's data, and keeps that cluster out",
        Maintenance::claimBackup);
  }

  private static void status(Arguments arguments, Session session) {
    Parse.count(arguments, 0, "backup status command accepts no arguments");
    List<Backup> answers = new ArrayList<>();
    List<String> problems = new ArrayList<>();
    for (String endpoint : Endpoints.of(arguments, session)) {
      try {
        BackupStatusResponse answer =
            Session.get(session.client().maintenance().backupStatus(endpoint));
        answers.add(new Backup(endpoint, answer));
        if (!answer.isHealthy()) {
          problems.add(endpoint + ": " + answer.reason() + "; " + answer.remedy());
        }
      } catch (EtcdException e) {
        problems.add(problem(endpoint, e, session));
      }
    }
    if (!answers.isEmpty()) {
      session.printer().backups(answers);
    }
    if (!problems.isEmpty()) {
      throw new Failure(Failure.ERROR, String.join("\nError: ", problems));
    }
  }

  /// Asks the first endpoint that has a backup. `--command-timeout` counts only when it is given.
  private static CtlCommand action(
      String name,
      String description,
      BiFunction<Maintenance, String, CompletableFuture<BackupStatusResponse>> request) {
    return new CtlCommand(
        name,
        "",
        description,
        (arguments, session) -> {
          Parse.count(arguments, 0, name + " command accepts no arguments");
          Printer printer = session.reportPrinter();
          String endpoint = firstWithBackup(session);
          Client client = session.client();
          Maintenance maintenance =
              session.globals().arguments().has("command-timeout")
                  ? client.maintenance()
                  : client.maintenance().with(client.settings().withTimeout(null));
          BackupStatusResponse answer = session.await(request.apply(maintenance, endpoint));
          printer.backups(List.of(new Backup(endpoint, answer)));
        });
  }

  private static String firstWithBackup(Session session) {
    List<String> problems = new ArrayList<>();
    for (String endpoint : session.endpoints()) {
      try {
        var _ = Session.get(session.client().maintenance().backupStatus(endpoint));
        return endpoint;
      } catch (EtcdException e) {
        problems.add(problem(endpoint, e, session));
      }
    }
    throw new Failure(Failure.ERROR, String.join("\nError: ", problems));
  }

  private static String problem(String endpoint, EtcdException error, Session session) {
    if (error.code() == RpcError.Code.UNIMPLEMENTED) {
      return endpoint
          + " does not have the backup commands: it is etcd or a proxy; use `snapshot save`";
    }
    String text = ErrorText.of(error);
    session.explain(endpoint, text);
    return endpoint + ": " + text;
  }
}
