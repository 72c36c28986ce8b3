package dev.etcdj.etcdutl.offline;

/// What was asked for cannot be done with these files; the message is one line that says why, in
/// etcdutl's words where it has some.
public final class OfflineException extends Exception {
  private static final long serialVersionUID = 1L;

  OfflineException(String message) {
    super(message);
  }

  OfflineException(String message, Throwable cause) {
    super(message, cause);
  }
}
