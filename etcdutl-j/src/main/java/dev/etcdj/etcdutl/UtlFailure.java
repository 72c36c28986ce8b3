package dev.etcdj.etcdutl;

/// Ends a command with an exit code and one line on standard error.
final class UtlFailure extends Exception {
  private static final long serialVersionUID = 1L;

  static final int ERROR = 1;
  static final int BAD_FEATURE = 4;
  static final int BAD_ARGUMENTS = 128;

  private final int exitCode;
  private final boolean explained;

  private UtlFailure(int exitCode, String text, boolean explained) {
    super(text, null, false, false);
    this.exitCode = exitCode;
    this.explained = explained;
  }

  UtlFailure(int exitCode, String text) {
    this(exitCode, text, false);
  }

  /// The command line cannot be read, so how it should look follows.
  static UtlFailure misread(String text) {
    return new UtlFailure(ERROR, text, true);
  }

  int exitCode() {
    return exitCode;
  }

  /// Whether the command's usage is printed, too.
  boolean isExplained() {
    return explained;
  }

  String text() {
    return String.valueOf(getMessage());
  }
}
