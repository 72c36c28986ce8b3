package dev.etcdj.etcdctl.command;

import dev.etcdj.etcdctl.flags.Arguments;

/// `version`: the etcdctl version that this one equals.
public final class VersionCommand {
  private static final String VERSION = "3.7.5";
  private static final String API_VERSION = "3.7";

  private VersionCommand() {}

  public static CtlCommand command() {
    return new CtlCommand("version", "", "Prints the version of etcdctl", VersionCommand::run);
  }

  private static void run(Arguments arguments, Session session) {
    session.console().line("etcdctl version: " + VERSION);
    session.console().line("API version: " + API_VERSION);
  }
}
