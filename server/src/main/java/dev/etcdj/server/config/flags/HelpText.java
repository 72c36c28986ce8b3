package dev.etcdj.server.config.flags;

/// What `--help` prints.
final class HelpText {
  static final String USAGE =
      """
      Usage:

        etcd-j [flags]
          Start a member.

        etcd-j --config-file FILE
          Start a member with the settings in a YAML or JSON file. Other flags are ignored.

        etcd-j gateway start [flags]
          Start the TCP gateway, which forwards connections to the members of a cluster.

        etcd-j --version
          Show the version.

        etcd-j -h | --help
          Show this help.

      Each flag is also read from the environment, as ETCD_<NAME>.
      """;

  private HelpText() {}

  /// Usage and all flags, each at the start of an indented line, where programs look for it.
  static String text() {
    StringBuilder text = new StringBuilder(USAGE);
    for (Flags.Section section : Flags.SECTIONS) {
      text.append('\n').append(section.title()).append(":\n");
      for (Setting<?> flag : section.flags()) {
        text.append(
            "  --%s '%s'\n    %s\n".formatted(flag.name(), flag.byDefault(), flag.meaning()));
        if (flag.effect().kind() != Setting.Effect.Kind.FULL) {
          text.append(
                  flag.effect().kind() == Setting.Effect.Kind.NONE
                      ? "    No effect: "
                      : "    Refused: ")
              .append(flag.effect().reason())
              .append(".\n");
        }
      }
    }
    return text.toString();
  }
}
