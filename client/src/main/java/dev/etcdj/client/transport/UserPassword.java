package dev.etcdj.client.transport;

/// A client's credentials; see `ClientConfig.withUser`.
public record UserPassword(String name, String password) {
  /// Leaves the password out, so that a configuration can be logged.
  @Override
  public String toString() {
    return name;
  }
}
