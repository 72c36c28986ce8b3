package dev.etcdj.server.member;

/// Why a member has stopped by itself.
public sealed interface MemberEnd {
  /// The cause, as a program that embeds the member learns it.
  Throwable cause();

  /// It has a fatal error, or was removed from its cluster.
  record Failed(Throwable cause) implements MemberEnd {}

  /// It is to be closed, and started again with the same settings.
  record Restart(String reason) implements MemberEnd {
    @Override
    public Throwable cause() {
      return new RestartRequiredException(reason);
    }
  }
}
