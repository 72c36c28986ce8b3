package dev.etcdj.core.statemachine.state;

import com.google.gson.annotations.SerializedName;
import dev.etcdj.core.json.Json;
import dev.etcdj.proto.membershippb.DowngradeInfoSetRequest;
import dev.etcdj.raft.log.ConfState;
import java.math.BigInteger;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Encodes the values that the backend stores as JSON. Other tools read these values, so the format
/// must not change: the JSON keys keep the order in this class, there are no spaces, and empty
/// lists are omitted.
final class StoredJson {
  private record Configuration(
      @Nullable List<BigInteger> voters,
      @Nullable List<BigInteger> learners,
      @SerializedName("voters_outgoing") @Nullable List<BigInteger> votersOutgoing,
      @SerializedName("learners_next") @Nullable List<BigInteger> learnersNext,
      @SerializedName("auto_leave") boolean autoLeave) {}

  private record DowngradeInfo(@SerializedName("target-version") String target, boolean enabled) {}

  private StoredJson() {}

  /// Encodes the Raft configuration for the bucket `meta`.
  static byte[] confState(ConfState state) {
    return Json.bytes(
        new Configuration(
            ids(state.voters()),
            ids(state.learners()),
            ids(state.votersOutgoing()),
            ids(state.learnersNext()),
            state.autoLeave()));
  }

  /// Encodes the downgrade state for the bucket `cluster`. When a downgrade has ended, the target
  /// version is stored as an empty string.
  static byte[] downgrade(DowngradeInfoSetRequest request) {
    return Json.bytes(
        new DowngradeInfo(request.getEnabled() ? request.getVer() : "", request.getEnabled()));
  }

  /// Decodes the downgrade state. Returns null if no downgrade is in progress.
  static @Nullable String downgradeTarget(byte[] stored) {
    DowngradeInfo info = Json.parse(stored, DowngradeInfo.class);
    return info.enabled() ? info.target() : null;
  }

  private static @Nullable List<BigInteger> ids(List<Long> ids) {
    return ids.isEmpty() ? null : ids.stream().map(Json::unsigned).toList();
  }
}
