package dev.etcdj.etcdctl.inspect;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.etcdj.etcdctl.text.Columns;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;

/// The result of a command, in each output format. All its texts are safe to print on a terminal.
public interface Report {
  /// Returns what `-w json` prints. It includes the notes.
  JsonObject json();

  /// Returns what `-w table` prints.
  Columns table();

  /// Returns what the default format prints.
  default List<String> lines() {
    return table().lines();
  }

  /// Returns sentences that say what is missing from the report, or what reading it has cost.
  List<String> notes();

  /// Converts each item to JSON.
  static <T> JsonArray array(Collection<T> items, Function<T, JsonElement> convert) {
    JsonArray array = new JsonArray();
    items.forEach(item -> array.add(convert.apply(item)));
    return array;
  }

  /// Returns the texts as JSON.
  static JsonArray array(Collection<String> texts) {
    return array(texts, JsonPrimitive::new);
  }
}
