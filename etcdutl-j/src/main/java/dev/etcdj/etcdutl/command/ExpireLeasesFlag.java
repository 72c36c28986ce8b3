package dev.etcdj.etcdutl.command;

import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;

/// `--expire-leases`, which each command has that takes keys back to an earlier state. It matters
/// only where the command keeps the revision, or does what etcd's does.
public final class ExpireLeasesFlag {
  private static final String NAME = "expire-leases";

  public static final Flag FLAG =
      Flag.bool(
          NAME,
          "Let no client renew its lease; recover-quorum, --raise-revision and a backup restore that raises the revision always do");

  private ExpireLeasesFlag() {}

  public static boolean isSet(Arguments line) {
    return line.is(NAME);
  }
}
