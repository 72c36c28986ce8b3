package dev.etcdj.server.membership;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Members that never change, in a cluster whose version is not decided.
public record FixedMembership(long self, long clusterId, List<Member> members, Set<Long> removed)
    implements Membership {
  @Override
  public @Nullable Member member(long id) {
    return members.stream().filter(member -> member.id() == id).findFirst().orElse(null);
  }

  @Override
  public boolean hasRemovedAny() {
    return false;
  }

  @Override
  public boolean isRemoved(long id) {
    return removed.contains(id);
  }

  @Override
  public @Nullable String clusterVersion() {
    return null;
  }
}
