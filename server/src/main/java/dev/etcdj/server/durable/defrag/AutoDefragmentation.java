package dev.etcdj.server.durable.defrag;

import dev.etcdj.mvcc.backend.BackendSpace;
import dev.etcdj.proto.check.OwnedBy;
import java.util.function.Supplier;

/// Decides when a member with `--auto-defrag` defragments: more than half of the store's file is
/// free, and the compaction that frees it has come to its end.
@OwnedBy("timers")
public final class AutoDefragmentation {
  /// Time between two calls of [#look].
  public static final long LOOK_NANOS = 10_000_000_000L;

  /// Less is not worth a new file: the next writes would take it again.
  private static final long LEAST_FREE_BYTES = 16 << 20;

  /// Ten minutes. A run that failed for want of room would otherwise be repeated at each look.
  static final int PAUSE_LOOKS = 60;

  private final Supplier<BackendSpace> space;
  private final Runnable defragment;
  private long usedBefore = Long.MAX_VALUE;
  private int pauseLooks;

  /// @param defragment begins a run and does not wait for it
  public AutoDefragmentation(Supplier<BackendSpace> space, Runnable defragment) {
    this.space = space;
    this.defragment = defragment;
  }

  /// Begins a run if one is due.
  public void look() {
    BackendSpace now = space.get();
    long used = now.inUseBytes();
    long free = now.fileBytes() - used;
    boolean shrinking = used < usedBefore;
    usedBefore = used;
    if (pauseLooks > 0) {
      pauseLooks--;
    } else if (!shrinking && free > used && free >= LEAST_FREE_BYTES) {
      pauseLooks = PAUSE_LOOKS;
      defragment.run();
    }
  }
}
