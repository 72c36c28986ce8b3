package dev.etcdj.server.member;

import dev.etcdj.server.cluster.version.Version;
import dev.etcdj.server.transport.http.Versions;
import org.jspecify.annotations.Nullable;

/// What a member tells of versions.
record MemberVersions(RunningMember member) implements Versions {
  @Override
  public String server() {
    return Version.ETCD;
  }

  @Override
  public @Nullable String cluster() {
    return member.replica().membership().clusterVersion();
  }

  @Override
  public @Nullable String storage() {
    String version = member.status().storageVersion();
    return version.isEmpty() ? null : version;
  }
}
