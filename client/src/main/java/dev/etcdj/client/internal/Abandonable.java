package dev.etcdj.client.internal;

/// What a session can do to its `KeepAlive`, and an application cannot.
public interface Abandonable {
  /// Stops the renewals, and reports the lease as gone.
  void abandon();
}
