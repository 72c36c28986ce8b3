package dev.etcdj.server.backup.archive;

import dev.etcdj.mvcc.HashResult;

/// What HashKV returns for a state.
///
/// @param hash unsigned 32 bits
public record StateHash(long revision, long compactRevision, long hash) {
  public static final StateHash NONE = new StateHash(0, 0, 0);

  public static StateHash of(HashResult result) {
    return new StateHash(
        result.hashRevision(), result.compactRevision(), Integer.toUnsignedLong(result.hash()));
  }
}
