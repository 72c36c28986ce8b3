package dev.etcdj.server.backup.upload;

import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.cluster.raftnode.RaftView;
import dev.etcdj.server.durable.snapshot.SnapshotSource;
import java.io.IOException;

/// What the backup needs from its member. Any thread.
public interface BackupSource {
  RaftView view();

  long revision();

  /// Whether this member's store is known to differ from the others'.
  boolean isCorrupt();

  /// Asks a quorum whether the cluster has committed fewer than `index` entries. Blocks.
  ///
  /// @return false also if there is no answer
  boolean endsBefore(long index);

  long storeBytes();

  long minLeaseSeconds();

  /// Takes a snapshot of the applied state. Blocks; the caller closes its source.
  Taken snapshot() throws IOException;

  /// Stores the claim in the data directory.
  void save(TimelineClaim claim) throws IOException;

  /// A snapshot, with the revision and the time at which it was taken.
  record Taken(SnapshotSource source, long revision, long timeMillis) {}
}
