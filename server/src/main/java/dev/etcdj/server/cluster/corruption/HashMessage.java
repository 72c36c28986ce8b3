package dev.etcdj.server.cluster.corruption;

import static java.util.Objects.requireNonNullElse;

import com.google.gson.annotations.SerializedName;
import dev.etcdj.core.json.Json;
import dev.etcdj.mvcc.HashResult;
import org.jspecify.annotations.Nullable;

/// Requests and answers of `/members/hashkv` (MAINT-74), in the JSON that etcd's members write:
/// fields that are 0 are left out.
final class HashMessage {
  /// The request, and the header of the answer.
  private record At(long revision) {}

  private record Answer(
      @Nullable At header,
      @Nullable Long hash,
      @SerializedName("compact_revision") @Nullable Long compactRevision,
      @SerializedName("hash_revision") long hashRevision) {}

  private HashMessage() {}

  static byte[] request(long revision) {
    return Json.bytes(new At(revision));
  }

  /// @throws IllegalArgumentException when it is no request
  static long revision(byte[] request) {
    return Json.parse(request, At.class).revision();
  }

  static String answer(HashResult hash) {
    return Json.forHttp(
        new Answer(
            new At(hash.currentRevision()),
            hash.hash() == 0 ? null : Integer.toUnsignedLong(hash.hash()),
            hash.compactRevision() == 0 ? null : hash.compactRevision(),
            hash.hashRevision()));
  }

  /// @throws IllegalArgumentException when it is no answer
  static HashResult hash(byte[] json) {
    Answer answer = Json.parse(json, Answer.class);
    return new HashResult(
        requireNonNullElse(answer.hash(), 0L).intValue(),
        requireNonNullElse(answer.compactRevision(), 0L),
        answer.hashRevision(),
        answer.header() == null ? 0 : answer.header().revision());
  }
}
