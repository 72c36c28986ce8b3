package dev.etcdj.core.membership;

/// The cause with which a member stops when it learns that its cluster has been replaced by a
/// cluster that was restored from a backup.
public final class MemberReplacedException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  /// @param message names the cause and what the operator can do
  public MemberReplacedException(String message) {
    super(message);
  }
}
