package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.core.statemachine.apply.EntryTimes;
import dev.etcdj.proto.check.OwnedBy;

/// When the newest appends were handed to the log's writer and when they were durable. Remembers
/// the last 256 appends, which is more than are ever on their way; older ones count as not looked
/// at.
@OwnedBy("raft-loop")
final class AppendTimes {
  private static final int SLOTS = 256;

  private final long[] lastIndexes = new long[SLOTS];
  private final long[] appended = new long[SLOTS];
  private final long[] durable = new long[SLOTS];
  private int newest;

  /// Entries up to `lastIndex` leave for the disk.
  void appended(long lastIndex, long nanos) {
    newest = (newest + 1) % SLOTS;
    lastIndexes[newest] = lastIndex;
    appended[newest] = nanos;
    durable[newest] = 0;
  }

  /// They are synced.
  void durable(long lastIndex, long nanos) {
    int slot = slotOf(lastIndex);
    if (slot >= 0) {
      durable[slot] = nanos;
    }
  }

  /// The entry at `index` is committed. On a follower that may be known before it is durable there.
  EntryTimes committed(long index, long nanos) {
    int slot = slotOf(index);
    return slot < 0
        ? EntryTimes.UNKNOWN
        : new EntryTimes(appended[slot], durable[slot] == 0 ? nanos : durable[slot], nanos);
  }

  /// The append that brought `index`, or -1.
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
