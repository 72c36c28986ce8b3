package dev.etcdj.etcdutl.undo;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.etcdctl.decode.DecodedValue;
import dev.etcdj.etcdctl.decode.DocumentText;
import dev.etcdj.etcdctl.decode.ValueDecoder;
import dev.etcdj.proto.text.SafeText;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Describes what a write does to a Kubernetes object. It shows no value of a Secret, and nothing
/// of other applications' keys, whose secrets it cannot recognize.
public final class ObjectPreview {
  private static final int MAX_FIELDS = 10;
  private static final int MAX_CHARACTERS = 100;

  private final List<String> lines = new ArrayList<>();
  private final boolean hidesValues;
  private int changedFields;

  private ObjectPreview(boolean hidesValues) {
    this.hidesValues = hidesValues;
  }

  /// Returns printable lines: the object's kind and name, then the fields that the write changes.
  public static List<String> of(KeyChange change) {
    DecodedValue before = ValueDecoder.decode(change.key(), change.before().value());
    DecodedValue after = ValueDecoder.decode(change.key(), change.after().value());
    DecodedValue subject = change.kind() == KeyChange.Kind.DELETE ? before : after;
    if (!subject.isKubernetes()) {
      // Any application's value may begin with a brace.
      boolean isForeign = subject.note().isEmpty() || subject.encoding().equals("JSON");
      return isForeign ? List.of() : List.of(subject.note());
    }
    ObjectPreview preview = new ObjectPreview(before.secret() || after.secret());
    preview.lines.add(title(subject));
    if (isMarked(after)) {
      preview.lines.add(
          "This state is marked for deletion. To keep the object, take an earlier one.");
    }
    if (before.isKubernetes() && after.isKubernetes()) {
      preview.compare("", before.object(), after.object());
    }
    if (preview.changedFields > MAX_FIELDS) {
      preview.lines.add("... and " + (preview.changedFields - MAX_FIELDS) + " more");
    }
    return preview.lines;
  }

  /// Whether the state is that of an object which Kubernetes has begun to delete.
  public static boolean isMarked(KeyValue state) {
    return isMarked(ValueDecoder.decode(state.key(), state.value()));
  }

  public static boolean isMarked(DecodedValue value) {
    return value.isKubernetes() && !metadata(value, "deletionTimestamp").isEmpty();
  }

  /// Returns the printable kind; empty if the value is no readable object.
  public static String kind(DecodedValue value) {
    return value.isKubernetes() ? text(field(value.object(), "kind")) : "";
  }

  private static String title(DecodedValue value) {
    String namespace = metadata(value, "namespace");
    String name = (namespace.isEmpty() ? "" : namespace + "/") + metadata(value, "name");
    return (text(field(value.object(), "kind")) + " " + name).strip();
  }

  private void compare(String path, @Nullable JsonElement before, @Nullable JsonElement after) {
    // Nearly every write changes managedFields, which would crowd out the other fields.
    if (path.equals(".metadata.managedFields")) {
      return;
    }
    if (before instanceof JsonObject one && after instanceof JsonObject other) {
      Set<String> names = new TreeSet<>(one.keySet());
      names.addAll(other.keySet());
      names.forEach(name -> compare(path + "." + shorten(name), one.get(name), other.get(name)));
    } else if (before instanceof JsonArray one && after instanceof JsonArray other) {
      for (int i = 0; i < Math.max(one.size(), other.size()); i++) {
        compare(
            path + "[" + i + "]",
            i < one.size() ? one.get(i) : null,
            i < other.size() ? other.get(i) : null);
      }
    } else if (!Objects.equals(before, after) && ++changedFields <= MAX_FIELDS) {
      lines.add(path + ": " + show(before) + " -> " + show(after));
    }
  }

  private String show(@Nullable JsonElement value) {
    if (value == null) {
      return "(none)";
    }
    return hidesValues ? "(hidden)" : shorten(DocumentText.json(value, ""));
  }

  private static String metadata(DecodedValue value, String name) {
    return text(field(field(value.object(), "metadata"), name));
  }

  private static @Nullable JsonElement field(@Nullable JsonElement parent, String name) {
    return parent instanceof JsonObject object ? object.get(name) : null;
  }

  private static String text(@Nullable JsonElement value) {
    return value instanceof JsonPrimitive primitive ? shorten(primitive.getAsString()) : "";
  }

  private static String shorten(String text) {
    boolean fits = text.codePointCount(0, text.length()) <= MAX_CHARACTERS;
    return SafeText.of(
        fits ? text : text.substring(0, text.offsetByCodePoints(0, MAX_CHARACTERS)) + "...");
  }
}
