package dev.etcdj.server.cluster.corruption;

/// Why a member with `--auto-refetch` ends: its store differs from the majority's.
public final class MemberCorruptException extends Exception {
  private static final long serialVersionUID = 1L;

  MemberCorruptException() {
    super("this member has a CORRUPT alarm and stops to fetch everything anew", null, false, false);
  }
}
