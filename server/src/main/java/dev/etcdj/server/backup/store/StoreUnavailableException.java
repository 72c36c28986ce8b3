package dev.etcdj.server.backup.store;

import java.io.IOException;

/// The store could not be reached, or reported a fault of its own. The same call may succeed later.
final class StoreUnavailableException extends IOException {
  private static final long serialVersionUID = 1;

  StoreUnavailableException(String message, Throwable cause) {
    super(message, cause);
  }
}
