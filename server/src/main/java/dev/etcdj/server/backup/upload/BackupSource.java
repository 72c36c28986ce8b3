package dev.etcdj.server.backup.upload;

import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.snapshot.SnapshotSource;
import dev.etcdj.server.backup.archive.StateHash;
import dev.etcdj.server.backup.archive.TimelineClaim;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// What the backup needs from its member. Any thread.
public interface BackupSource {
  RaftView view();

  long revision();

  long clusterId();

  /// Whether the cluster has or had a member with this ID.
  boolean knows(long memberId);

  /// Whether this member's store is known to differ from the others'.
  boolean isCorrupt();

  /// Asks a quorum whether the cluster has committed fewer than `index` entries. Blocks.
  ///
  /// @return false also if there is no answer
  boolean endsBefore(long index);

  /// Completes when this member has applied all that was committed before the call, and
  /// exceptionally if no quorum answers.
  CompletableFuture<?> catchUp();

  long storeBytes();

  long minLeaseSeconds();

  /// Hashes the current state. Blocks.
  StateHash hash();

  /// Takes a snapshot of the applied state. Blocks; the caller closes its source.
  Taken snapshot() throws IOException;

  /// Reads the claims from the data directory, newest first.
  List<TimelineClaim> claims() throws IOException;

  /// Stores the claims in the data directory.
  void save(List<TimelineClaim> claims) throws IOException;

  /// A snapshot, with the revision and the time at which it was taken.
  record Taken(SnapshotSource source, long revision, long timeMillis) {}
}
