package dev.etcdj.server.backup.archive;

import java.io.IOException;

/// The backup does not hold the state that was asked for. A retry does not help.
public final class UnreachableTargetException extends IOException {
  private static final long serialVersionUID = 1L;

  UnreachableTargetException(RestoreTarget target, String why) {
    super("cannot restore " + target + ": " + why);
  }
}
