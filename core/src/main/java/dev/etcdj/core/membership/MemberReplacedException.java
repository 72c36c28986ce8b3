package dev.etcdj.core.membership;

/// Stops a member that has learned that a restored cluster has replaced its own cluster.
public final class MemberReplacedException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  /// @param message names the cause and what the operator can do
  public MemberReplacedException(String message) {
    super(message);
  }
}
