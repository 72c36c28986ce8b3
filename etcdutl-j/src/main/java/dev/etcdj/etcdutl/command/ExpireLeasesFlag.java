package dev.etcdj.etcdutl.command;

import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;

/// `--expire-leases`, which each command has that takes keys back to an earlier state.
public final class ExpireLeasesFlag {
  private static final String NAME = "expire-leases";

  public static final Flag FLAG =
      Flag.bool(
          NAME,
          "Let no client renew its lease, so that holders of locks learn of the recovery; leased keys are deleted after their TTL");

  private ExpireLeasesFlag() {}

  public static boolean isSet(Arguments line) {
    return line.is(NAME);
  }
}
