package dev.etcdj.etcdutl;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdutl.offline.SwapCheck;
import dev.etcdj.etcdutl.offline.SwapCheck.Finding;
import dev.etcdj.etcdutl.offline.SwapCheck.Severity;
import java.util.List;
import java.util.Set;

/// `check`: prints one line for each finding. It exits with 1 if the member would not start, and
/// under `--strict` with 2 if there is a warning.
final class UtlCheck implements UtlCommand {
  private static final int WARNED = 2;
  private static final Set<String> OWN_FLAGS = Set.of("--strict", "--help", "-h");

  static final UtlSpec SPEC =
      UtlSpec.of(
              "check",
              "[--strict] [etcd's flags]",
              "Reports what would fail or differ if etcd-j were started with etcd's flags",
              UtlCheck::new)
          .with(Flag.bool("strict", "exit with status 2 if there is a warning"));

  private final List<String> memberFlags;
  private final boolean strict;

  UtlCheck(Arguments line) {
    memberFlags = line.positional();
    strict = line.is("strict");
  }

  /// Puts `--` in front of the member's flags, so that only the server's parser reads them.
  static void separateMemberFlags(List<String> arguments) {
    int own = (int) arguments.stream().takeWhile(OWN_FLAGS::contains).count();
    if (own < arguments.size() && !arguments.get(own).equals("--")) {
      arguments.add(own, "--");
    }
  }

  @Override
  public void run(UtlRoot root) {
    List<Finding> findings = SwapCheck.run(memberFlags, System.getenv());
    findings.forEach(each -> root.out.print(each.severity() + " " + each.text() + "\n"));
    root.out.flush();
    if (findings.stream().anyMatch(each -> each.severity() == Severity.FAIL)) {
      throw new Failure(Failure.ERROR, "etcd-j would not start");
    }
    if (strict && findings.stream().anyMatch(each -> each.severity() == Severity.WARN)) {
      throw new Failure(WARNED, "etcd-j would start, with warnings");
    }
    root.out.print("etcd-j would start\n");
  }
}
