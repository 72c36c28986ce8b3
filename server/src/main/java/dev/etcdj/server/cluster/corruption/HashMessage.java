package dev.etcdj.server.cluster.corruption;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.etcdj.mvcc.HashResult;
import dev.etcdj.server.transport.http.Json;
import java.nio.charset.StandardCharsets;

/// Requests and answers of `/members/hashkv` (MAINT-74), in the JSON that etcd's members write:
/// fields that are 0 are left out.
final class HashMessage {
  private HashMessage() {}

  static byte[] request(long revision) {
    return ("{\"revision\":" + revision + "}").getBytes(StandardCharsets.UTF_8);
  }

  /// @throws JsonParseException when it is no request
  static long revision(byte[] request) {
    return number(object(request), "revision");
  }

  static String answer(HashResult hash) {
    return Json.of(
        out -> {
          out.beginObject().name("header").beginObject();
          out.name("revision").value(hash.currentRevision()).endObject();
          if (hash.hash() != 0) {
            out.name("hash").value(Integer.toUnsignedLong(hash.hash()));
          }
          if (hash.compactRevision() != 0) {
            out.name("compact_revision").value(hash.compactRevision());
          }
          out.name("hash_revision").value(hash.hashRevision()).endObject();
        });
  }

  /// @throws JsonParseException when it is no answer
  static HashResult hash(byte[] answer) {
    JsonObject json = object(answer);
    JsonElement header = json.get("header");
    return new HashResult(
        (int) number(json, "hash"),
        number(json, "compact_revision"),
        number(json, "hash_revision"),
        header != null && header.isJsonObject() ? number(header.getAsJsonObject(), "revision") : 0);
  }

  private static JsonObject object(byte[] text) {
    JsonElement json = JsonParser.parseString(new String(text, StandardCharsets.UTF_8));
    if (!json.isJsonObject()) {
      throw new JsonParseException("expected an object");
    }
    return json.getAsJsonObject();
  }

  private static long number(JsonObject json, String name) {
    JsonElement value = json.get(name);
    if (value == null) {
      return 0;
    }
    try {
      return value.getAsLong();
    } catch (NumberFormatException | UnsupportedOperationException | IllegalStateException e) {
      throw new JsonParseException(name + " is no number", e);
    }
  }
}
