package dev.etcdj.server.backup.archive;

import java.io.IOException;

/// An object of the backup is missing or damaged. Unlike other failures, a retry does not help.
public final class DamagedObjectException extends IOException {
  private static final long serialVersionUID = 1L;

  DamagedObjectException(String message) {
    super(message);
  }

  static DamagedObjectException missing(String name) {
    return new DamagedObjectException("object " + name + " is missing");
  }

  static DamagedObjectException foreign(String name) {
    return new DamagedObjectException("object " + name + " belongs to another backup");
  }

  static DamagedObjectException damaged(String name, String why) {
    return new DamagedObjectException("object " + name + " is damaged: " + why);
  }
}
