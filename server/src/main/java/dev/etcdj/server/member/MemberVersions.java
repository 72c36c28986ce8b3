package dev.etcdj.server.member;

import dev.etcdj.core.membership.Membership;
import dev.etcdj.server.api.service.maintenance.StatusReporter;
import dev.etcdj.server.config.Version;
import dev.etcdj.server.transport.http.Versions;
import org.jspecify.annotations.Nullable;

/// The versions that `/version` reports.
record MemberVersions(Membership membership, StatusReporter status) implements Versions {
  @Override
  public String server() {
    return Version.ETCD;
  }

  @Override
  public @Nullable String cluster() {
    return membership.clusterVersion();
  }

  @Override
  public @Nullable String storage() {
    String version = status.storageVersion();
    return version.isEmpty() ? null : version;
  }
}
