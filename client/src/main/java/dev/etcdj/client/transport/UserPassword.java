package dev.etcdj.client.transport;

/// A client's credentials; see `ClientConfig.Builder.user`.
public record UserPassword(String name, String password) {
  /// Returns only the name, so that a configuration can be logged.
  @Override
  public String toString() {
    return name;
  }
}
