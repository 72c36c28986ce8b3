package dev.etcdj.server.cluster.corruption;

/// Why a replica stops: the leader has found that their data differs.
public final class ReplicaDiffersException extends Exception {
  private static final long serialVersionUID = 1L;

  private final boolean confirmed;

  ReplicaDiffersException(boolean confirmed) {
    super(
        confirmed
            ? "this replica differs from the voters; its next start refetches all data"
            : "this replica differs from the leader, and no second voter tells which is right. Keep"
                + " this data directory until you know that the leader's data is right, and then"
                + " run `etcdutl-j refetch` on it",
        null,
        false,
        false);
    this.confirmed = confirmed;
  }

  /// Whether two voters agree, so that the replica's data may be replaced.
  public boolean isConfirmed() {
    return confirmed;
  }
}
