package dev.etcdj.core.statemachine.state;

import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.RowKeys;
import dev.etcdj.proto.membershippb.DowngradeInfoSetRequest;
import org.jspecify.annotations.Nullable;

/// Records whether the cluster is being downgraded, and to which version (CLUS-142). The apply loop
/// changes this state, and any thread may read it.
public final class DowngradeJob implements StatePart {
  /// Written by the apply loop, read by any thread.
  private volatile @Nullable String target;

  @Override
  public void load(ReadView view) {
    byte[] stored = view.get(Bucket.CLUSTER, RowKeys.downgrade());
    target = stored == null ? null : StoredJson.downgradeTarget(stored);
  }

  /// The version to which the cluster is being downgraded, such as `3.6.0`; null if no downgrade is
  /// in progress.
  public @Nullable String target() {
    return target;
  }

  /// Starts or ends the downgrade. Runs on the apply loop.
  void apply(DowngradeInfoSetRequest request, WriteBatch batch) {
    batch.put(Bucket.CLUSTER, RowKeys.downgrade(), StoredJson.downgrade(request));
    target = request.getEnabled() ? request.getVer() : null;
  }
}
