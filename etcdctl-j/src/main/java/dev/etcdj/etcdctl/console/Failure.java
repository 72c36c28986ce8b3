package dev.etcdj.etcdctl.console;

/// Ends a command with an exit code and one line on standard error. It carries no stack trace: it
/// is the answer to bad input or to a refusal of the server, never a fault of this program.
public final class Failure extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /// A request failed, or anything without a code of its own.
  public static final int ERROR = 1;

  /// The cluster cannot be reached, or a lease request failed.
  public static final int BAD_CONNECTION = 2;

  /// Standard input makes no sense.
  public static final int INVALID_INPUT = 3;

  /// A flag is known, its value is not.
  public static final int BAD_FEATURE = 4;

  /// What ran was ended from outside.
  public static final int INTERRUPTED = 5;

  /// The arguments make no sense.
  public static final int BAD_ARGS = 128;

  /// What a shell reports for a program that SIGPIPE has ended.
  public static final int BROKEN_PIPE = 141;

  private final int exitCode;

  /// Prints `Error: text`.
  public Failure(int exitCode, String text) {
    super(text, null, false, false);
    this.exitCode = exitCode;
  }

  /// Ends the command with [#BAD_ARGS] and the text `otherwise`, unless the condition holds.
  public static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Failure(BAD_ARGS, otherwise);
    }
  }

  /// Ends the command with `status` and no error line, unless the status is 0.
  public static void exitUnlessZero(int status) {
    if (status != 0) {
      throw new Failure(status, "");
    }
  }

  /// Returns what ends a command whose wait was interrupted, and interrupts the thread again.
  public static Failure interrupted() {
    Thread.currentThread().interrupt();
    return new Failure(INTERRUPTED, "interrupted");
  }

  /// Status that the process ends with.
  public int exitCode() {
    return exitCode;
  }

  /// What to print behind `Error: `; empty: nothing is printed.
  public String text() {
    return String.valueOf(getMessage());
  }
}
