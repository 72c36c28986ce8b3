package dev.etcdj.etcdctl.doctor;

import dev.etcdj.etcdctl.command.ConnectionFailures;
import dev.etcdj.etcdctl.command.CtlCommand;
import dev.etcdj.etcdctl.command.Session;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.doctor.Doctor.Examination;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.history.ClusterHistory;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.output.Printer;
import dev.etcdj.etcdctl.text.GoDuration;
import dev.etcdj.etcdctl.text.RawText;
import dev.etcdj.proto.files.FileErrors;
import dev.etcdj.proto.status.RpcError;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// `doctor`: looks for problems in a cluster. etcdctl has no such command.
public final class DoctorCommand {
  private static final Duration MIN_WINDOW = Duration.ofMillis(100);
  private static final Duration MAX_WINDOW = Duration.ofHours(1);

  private DoctorCommand() {}

  public static CtlCommand command() {
    return new CtlCommand(
        "doctor",
        "[options]",
        """
        Looks for problems in the cluster, and prints the worst first

        It observes the members for --window, and prints each finding with its evidence and the next
        command. It changes no data. With authentication, some checks need root.

        Then it tells what the members have recorded in the last hour. That does not set the exit status.
        The exit status is 0 if nothing was found, 1 for warnings, 2 for a critical finding, and 3 if
        the cluster could not be examined or the bundle could not be written.""",
        List.of(
            Flag.text(
                "bundle",
                "",
                "also write the readings to this new ZIP file; it has key names, but no values"),
            Flag.WHOLE_CLUSTER,
            Flag.duration(
                "since",
                GoDuration.format(ClusterHistory.SINCE),
                "how far to look back (if 0, not at all)"),
            Flag.duration("window", GoDuration.format(Doctor.WINDOW), "how long to observe")),
        DoctorCommand::run);
  }

  private static void run(Arguments arguments, Session session) {
    if (arguments.size() > 0) {
      throw new Failure(Failure.BAD_ARGS, "doctor command does not accept arguments");
    }
    Duration window = GoDuration.parse(arguments.text("window"));
    if (window.compareTo(MIN_WINDOW) < 0 || window.compareTo(MAX_WINDOW) > 0) {
      throw new Failure(Failure.BAD_ARGS, "--window must be between 100ms and 1h");
    }
    Duration since = GoDuration.parse(arguments.text("since"));
    if (since.isNegative()) {
      throw new Failure(Failure.BAD_ARGS, "--since must not be negative");
    }
    Printer printer = session.reportPrinter();
    ClusterInspector cluster = connect(arguments, session);
    CommandLines commands = CommandLines.of(arguments, session);
    Examination examination = Doctor.examineFully(cluster, window, commands);
    ClusterHistory history =
        since.isZero() || examination.diagnosis().members().isEmpty()
            ? ClusterHistory.none(since)
            : ClusterHistory.read(cluster, since);
    DoctorReport report =
        new DoctorReport(examination.diagnosis(), PastFindings.timeline(history, commands::ctl));
    printer.report(report);
    if (arguments.has("bundle")) {
      writeBundle(arguments.text("bundle"), examination, report, cluster);
      session.console().errorLine("Wrote " + arguments.text("bundle") + ".");
    }
    Failure.exitUnlessZero(examination.diagnosis().exitStatus());
  }

  /// A login needs a leader. Without one, the metrics still show what is wrong.
  private static ClusterInspector connect(Arguments arguments, Session session) {
    try {
      return session.inspector(arguments.is("cluster"));
    } catch (Failure failure) {
      if (ConnectionFailures.isUnanswered(failure.text())
          || failure.text().startsWith(RpcError.TIMEOUT.text())
          || failure.text().equals(RpcError.NO_LEADER.text())) {
        session.console().errorLine("Note: The login failed: " + failure.text() + ".");
        return session.inspectorWithoutLogin(
            arguments.is("cluster"), session.globals().duration("command-timeout"));
      }
      throw failure.exitCode() == Failure.BAD_ARGS
          ? failure
          : new Failure(Diagnosis.EXIT_UNKNOWN, failure.text());
    }
  }

  private static void writeBundle(
      String name, Examination examination, DoctorReport report, ClusterInspector cluster) {
    Path path = RawText.path(name);
    try {
      OutputStream out = Bundle.create(path);
      try (out) {
        Bundle.write(out, examination, report, cluster);
      } catch (IOException e) {
        Files.deleteIfExists(path);
        throw e;
      }
    } catch (IOException e) {
      String cause = FileErrors.reason(e);
      throw new Failure(
          Diagnosis.EXIT_UNKNOWN, FileErrors.withUser("cannot write " + name + ": " + cause));
    }
  }
}
