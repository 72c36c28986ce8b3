package dev.etcdj.mvcc;

/// A read needs more heap than its caller allows. It has changed nothing.
public final class ReadTooLargeException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  ReadTooLargeException() {
    super("the read needs more heap than it may take", null, false, false);
  }
}
