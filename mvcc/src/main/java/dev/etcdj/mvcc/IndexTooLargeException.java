package dev.etcdj.mvcc;

/// A store was not opened, because its key index would take more memory than it may.
public final class IndexTooLargeException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  IndexTooLargeException(long maxBytes) {
    super("the keys and their changes do not fit into %d MiB of memory".formatted(maxBytes >> 20));
  }
}
