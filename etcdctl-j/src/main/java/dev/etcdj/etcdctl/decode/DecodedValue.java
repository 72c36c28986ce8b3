package dev.etcdj.etcdctl.decode;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// What [ValueDecoder] has found in a value.
///
/// @param encoding such as `protobuf`, `compressed CBOR` or `encrypted`; empty if not recognized
/// @param object null if the value was not decoded; callers must not change it
/// @param note a printable sentence on why a recognized value has no object; otherwise empty
/// @param secret whether the value's bytes may show the data of a Secret
public record DecodedValue(
    String encoding, @Nullable JsonObject object, String note, boolean secret) {
  private static final JsonPrimitive HIDDEN = new JsonPrimitive("(hidden)");
  private static final Set<String> PUBLIC_FIELDS =
      Set.of("apiVersion", "kind", "metadata", "type", "immutable");

  /// Whether the object names its API version and kind.
  public boolean isKubernetes() {
    return object != null && object.has("apiVersion") && object.has("kind");
  }

  /// Hides the values of a Secret's data, unknown fields and annotations, and keeps their names.
  /// `kubectl apply` and other tools copy the data into annotations.
  public DecodedValue withoutSecrets() {
    if (!secret || object == null) {
      return this;
    }
    JsonObject copy = object.deepCopy();
    copy.asMap().replaceAll((name, value) -> PUBLIC_FIELDS.contains(name) ? value : hide(value));
    if (copy.get("metadata") instanceof JsonObject metadata) {
      metadata
          .asMap()
          .replaceAll((name, value) -> name.matches("annotations|\\d+") ? hide(value) : value);
    }
    return new DecodedValue(encoding, copy, note, true);
  }

  private static JsonElement hide(JsonElement value) {
    if (value instanceof JsonObject map) {
      map.asMap().replaceAll((_, _) -> HIDDEN);
      return map;
    }
    return HIDDEN;
  }

  /// The object as YAML; empty if there is none.
  public String yaml() {
    return object == null ? "" : DocumentText.yaml(object);
  }

  /// The object as indented JSON; empty if there is none.
  public String json() {
    return object == null ? "" : DocumentText.json(object, "  ");
  }
}
