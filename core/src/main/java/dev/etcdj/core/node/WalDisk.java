package dev.etcdj.core.node;

import dev.etcdj.core.statemachine.space.StoreSpace;
import dev.etcdj.wal.io.FullDisk;
import dev.etcdj.wal.segment.SegmentPreparer;
import org.jspecify.annotations.Nullable;

/// Reports whether the WAL's disk is full.
record WalDisk(SegmentPreparer segments, Runnable wake) implements StoreSpace.LogDisk {
  @Override
  public @Nullable String shortage() {
    FullDisk full = segments.shortage();
    return full == null ? null : full.toString();
  }

  @Override
  public void recheck() {
    if (segments.isOutOfRoom()) {
      wake.run();
    }
  }
}
