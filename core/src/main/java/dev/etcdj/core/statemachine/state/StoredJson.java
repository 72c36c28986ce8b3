package dev.etcdj.core.statemachine.state;

import com.google.gson.stream.JsonWriter;
import dev.etcdj.proto.membershippb.DowngradeInfoSetRequest;
import dev.etcdj.raft.log.ConfState;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Encodes the JSON values in the store. Other tools read them, so the format is fixed: the keys
/// are in the order written here, there are no spaces, and empty lists are omitted.
final class StoredJson {
  private StoredJson() {}

  /// Encodes the Raft configuration for the bucket `meta`.
  static byte[] confState(ConfState state) {
    return write(
        json -> {
          ids(json, "voters", state.voters());
          ids(json, "learners", state.learners());
          ids(json, "voters_outgoing", state.votersOutgoing());
          ids(json, "learners_next", state.learnersNext());
          json.name("auto_leave").value(state.autoLeave());
        });
  }

  /// Encodes the downgrade job for the bucket `cluster`. A job that has ended has an empty version.
  static byte[] downgrade(DowngradeInfoSetRequest request) {
    return write(
        json -> {
          json.name("target-version").value(request.getEnabled() ? request.getVer() : "");
          json.name("enabled").value(request.getEnabled());
        });
  }

  private static void ids(JsonWriter json, String name, List<Long> ids) throws IOException {
    if (ids.isEmpty()) {
      return;
    }
    json.name(name).beginArray();
    for (long id : ids) {
      json.jsonValue(Long.toUnsignedString(id));
    }
    json.endArray();
  }

  private interface Fields {
    void writeTo(JsonWriter json) throws IOException;
  }

  private static byte[] write(Fields fields) {
    StringWriter text = new StringWriter();
    try (JsonWriter json = new JsonWriter(text)) {
      json.beginObject();
      fields.writeTo(json);
      json.endObject();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.toString().getBytes(StandardCharsets.UTF_8);
  }
}
