package dev.etcdj.core.membership;

/// Why a member ends that has learned that a restored cluster has taken over from its own.
public final class MemberReplacedException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  /// @param message names the cause and what the operator can do
  public MemberReplacedException(String message) {
    super(message);
  }
}
