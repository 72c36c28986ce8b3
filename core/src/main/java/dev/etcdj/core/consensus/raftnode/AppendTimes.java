package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.core.statemachine.apply.EntryTimes;
import dev.etcdj.proto.check.OwnedBy;

/// Records when recent WAL appends were submitted to the WAL writer and when they became durable.
/// It remembers only the last 256 appends, which is more than are ever in flight.
@OwnedBy("raft-loop")
final class AppendTimes {
  private static final int SLOTS = 256;

  private final long[] lastIndexes = new long[SLOTS];
  private final long[] appended = new long[SLOTS];
  private final long[] durable = new long[SLOTS];
  private int newest;

  /// Records that the entries up to `lastIndex` were submitted to the WAL writer.
  void appended(long lastIndex, long nanos) {
    newest = (newest + 1) % SLOTS;
    lastIndexes[newest] = lastIndex;
    appended[newest] = nanos;
    durable[newest] = 0;
  }

  /// Records that the entries up to `lastIndex` have become durable.
  void durable(long lastIndex, long nanos) {
    int slot = slotOf(lastIndex);
    if (slot >= 0) {
      durable[slot] = nanos;
    }
  }

  /// Returns when the entry at `index` was submitted to the WAL writer, became durable and was
  /// committed, or [EntryTimes#UNKNOWN] if its append was not recorded. Call it when the entry is
  /// passed to the apply loop.
  ///
  /// @param nanos the current time, which is reported as the commit time. It is also reported as
  ///     the time of durability if the entry is not durable on this member yet, as can happen on a
  ///     follower.
  EntryTimes committed(long index, long nanos) {
    int slot = slotOf(index);
    return slot < 0
        ? EntryTimes.UNKNOWN
        : new EntryTimes(appended[slot], durable[slot] == 0 ? nanos : durable[slot], nanos);
  }

  /// Returns the array position of the oldest remembered append that reaches the log index `index`,
  /// or -1 if the newest append ends before that index.
  private int slotOf(long index) {
    int found = -1;
    for (int back = 0; back < SLOTS; back++) {
      int slot = Math.floorMod(newest - back, SLOTS);
      if (lastIndexes[slot] < index) {
        break;
      }
      found = slot;
    }
    return found;
  }
}
