package dev.etcdj.server.cluster.corruption;

/// Why a replica, or a member with `--auto-refetch`, ends: its store differs from the majority's.
public final class MemberCorruptException extends Exception {
  private static final long serialVersionUID = 1L;

  MemberCorruptException() {
    this("this member has a CORRUPT alarm and stops to fetch everything anew");
  }

  private MemberCorruptException(String message) {
    super(message, null, false, false);
  }

  static MemberCorruptException ofReplica() {
    return new MemberCorruptException(
        "this replica differs from the voters and stops; its next start refetches all data");
  }
}
