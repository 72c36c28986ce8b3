package dev.etcdj.core.statemachine.state;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.RowKeys;
import dev.etcdj.proto.membershippb.DowngradeInfoSetRequest;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// Whether the cluster is on its way to an older version, and to which (CLUS-142). Changed by the
/// apply loop, read by any thread.
public final class DowngradeJob implements StatePart {
  /// Written by the apply loop, read by any thread.
  private volatile @Nullable String target;

  @Override
  public void load(ReadView view) {
    byte[] stored = view.get(Bucket.CLUSTER, RowKeys.downgrade());
    target = stored == null ? null : read(stored);
  }

  private static @Nullable String read(byte[] stored) {
    JsonObject job =
        JsonParser.parseString(new String(stored, StandardCharsets.UTF_8)).getAsJsonObject();
    return job.get("enabled").getAsBoolean() ? job.get("target-version").getAsString() : null;
  }

  /// The version to go to, such as `3.6.0`; null while there is no job.
  public @Nullable String target() {
    return target;
  }

  /// Begins or ends it. Apply loop only.
  void apply(DowngradeInfoSetRequest request, WriteBatch batch) {
    batch.put(Bucket.CLUSTER, RowKeys.downgrade(), StoredJson.downgrade(request));
    target = request.getEnabled() ? request.getVer() : null;
  }
}
