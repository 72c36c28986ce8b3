package dev.etcdj.server.membership;

/// This member was removed from its cluster and can never be part of it again (CLUS-90).
public final class MemberRemovedException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  public MemberRemovedException() {
    super("the member has been permanently removed from the cluster");
  }
}
