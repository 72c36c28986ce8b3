package dev.etcdj.client.transport;

/// What a client logs in with; see `ClientConfig.withUser`.
public record UserPassword(String name, String password) {
  /// Leaves the password out, so that a configuration can be logged.
  @Override
  public String toString() {
    return name;
  }
}
