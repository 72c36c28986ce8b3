package dev.etcdj.server.member;

import dev.etcdj.server.autojoin.AutoJoin;
import dev.etcdj.server.config.ServerConfig;

/// A member with `--auto-join` has stopped on purpose. Its owner closes it and starts it again.
public final class RestartRequiredException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  private final AutoJoin.Restart how;

  RestartRequiredException(String reason, AutoJoin.Restart how) {
    super(reason);
    this.how = how;
  }

  AutoJoin.Restart how() {
    return how;
  }

  /// The settings for the next start only.
  ///
  /// @param usual the settings that the operator has given
  public ServerConfig nextConfig(ServerConfig usual) {
    return how == AutoJoin.Restart.AS_ONLY_MEMBER
        ? usual.withCluster(usual.cluster().forcingNew())
        : usual;
  }
}
