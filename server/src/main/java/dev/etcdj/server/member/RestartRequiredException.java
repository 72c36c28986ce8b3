package dev.etcdj.server.member;

/// Tells a program that embeds a member that the member has stopped on purpose, as it may with
/// `--auto-join`. It is never thrown. The program closes the member and starts it again.
public final class RestartRequiredException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  RestartRequiredException(String reason) {
    super(reason);
  }
}
