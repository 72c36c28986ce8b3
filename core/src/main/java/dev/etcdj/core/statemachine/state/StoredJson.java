package dev.etcdj.core.statemachine.state;

import com.google.gson.stream.JsonWriter;
import dev.etcdj.proto.membershippb.DowngradeInfoSetRequest;
import dev.etcdj.raft.log.ConfState;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Encodes the values that the backend stores as JSON. Other tools read these values, so the format
/// must not change: the JSON keys keep the order in this class, there are no spaces, and empty
/// lists are omitted.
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

  /// Encodes the downgrade state for the bucket `cluster`. When a downgrade has ended, the target
  /// version is stored as an empty string.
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
