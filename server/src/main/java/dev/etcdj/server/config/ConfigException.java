package dev.etcdj.server.config;

import java.util.function.Supplier;

/// The settings given cannot be used. What is wrong decides how the process says it and ends.
public final class ConfigException extends Exception {
  private static final long serialVersionUID = 1L;

  private final Kind kind;

  /// At which point etcd finds the fault.
  public enum Kind {
    /// The command line cannot be read, which is told to a person at a terminal.
    GRAMMAR(2, ""),
    /// A flag and its variable are both given; the message is the variable's name.
    SHADOWED(
        1,
        "conflicting environment variable is shadowed by corresponding command-line flag (either"
            + " unset environment variable or disable flag))"),
    /// A value is refused before anything starts.
    CHECK(1, "failed to verify flags"),
    /// A value is refused while the member starts.
    START(1, "discovery failed");

    private final int exitCode;
    private final String logLine;

    Kind(int exitCode, String logLine) {
      this.exitCode = exitCode;
      this.logLine = logLine;
    }

    /// etcd's words for it in the log.
    public String logLine() {
      return logLine;
    }
  }

  public ConfigException(Kind kind, String message) {
    super(message);
    this.kind = kind;
  }

  public Kind kind() {
    return kind;
  }

  /// Status the process ends with.
  public int exitCode() {
    return kind.exitCode;
  }

  /// The exception for a value that does not pass a check.
  public static ConfigException refused(String message) {
    return new ConfigException(Kind.CHECK, message);
  }

  /// Refuses settings that do not pass a check.
  public static void require(boolean holds, Supplier<String> otherwise) throws ConfigException {
    if (!holds) {
      throw refused(otherwise.get());
    }
  }
}
