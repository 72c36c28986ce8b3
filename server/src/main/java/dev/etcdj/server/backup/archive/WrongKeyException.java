package dev.etcdj.server.backup.archive;

import java.io.IOException;

/// An object is intact, but the given keys do not fit it.
public final class WrongKeyException extends IOException {
  private static final long serialVersionUID = 1L;

  WrongKeyException(String message) {
    super(message);
  }
}
