package dev.etcdj.etcdutl.command.member;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdutl.command.CommandContext;
import dev.etcdj.etcdutl.command.OfflineCommand;
import dev.etcdj.etcdutl.offline.SwapCheck;
import dev.etcdj.etcdutl.offline.SwapCheck.Finding;
import dev.etcdj.etcdutl.offline.SwapCheck.Severity;
import java.util.List;
import java.util.Set;

/// `check`: prints one line for each finding. It exits with 1 if the member would not start, and
/// under `--strict` with 2 if there is a warning.
public final class SwapCheckCommand {
  private static final int WARNED = 2;
  private static final Set<String> OWN_FLAGS = Set.of("--strict", "--help", "-h");

  public static final OfflineCommand COMMAND =
      OfflineCommand.of(
              "check",
              "[--strict] [etcd's flags]",
              "Reports what would fail or differ if etcd-j were started with etcd's flags",
              SwapCheckCommand::run)
          .with(Flag.bool("strict", "exit with status 2 if there is a warning"));

  private SwapCheckCommand() {}

  /// Puts `--` in front of the member's flags, so that only the server's parser reads them.
  public static void separateMemberFlags(List<String> arguments) {
    int own = (int) arguments.stream().takeWhile(OWN_FLAGS::contains).count();
    if (own < arguments.size() && !arguments.get(own).equals("--")) {
      arguments.add(own, "--");
    }
  }

  private static void run(Arguments line, CommandContext context) {
    List<Finding> findings = SwapCheck.run(line.positional(), System.getenv());
    findings.forEach(each -> context.out.print(each.severity() + " " + each.text() + "\n"));
    context.out.flush();
    if (findings.stream().anyMatch(each -> each.severity() == Severity.FAIL)) {
      throw new Failure(Failure.ERROR, "etcd-j would not start");
    }
    if (line.is("strict") && findings.stream().anyMatch(each -> each.severity() == Severity.WARN)) {
      throw new Failure(WARNED, "etcd-j would start, with warnings");
    }
    context.out.print("etcd-j would start\n");
  }
}
