package dev.etcdj.server.member;

import dev.etcdj.server.config.ServerConfig;

/// A member with `--auto-join` has stopped on purpose. Its owner closes it and starts it again.
public final class RestartRequiredException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  private final boolean asOnlyMember;

  RestartRequiredException(String reason, boolean asOnlyMember) {
    super(reason);
    this.asOnlyMember = asOnlyMember;
  }

  /// Whether the member keeps its data and recovers a lost quorum. Otherwise it restarts empty.
  boolean asOnlyMember() {
    return asOnlyMember;
  }

  /// The settings for the next start only.
  ///
  /// @param usual the settings that the operator has given
  public ServerConfig nextConfig(ServerConfig usual) {
    return asOnlyMember ? usual.withCluster(usual.cluster().forcingNew()) : usual;
  }
}
