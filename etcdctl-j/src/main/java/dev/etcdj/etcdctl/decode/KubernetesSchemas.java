package dev.etcdj.etcdctl.decode;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The protobuf messages of k8s.io/api, and how their fields appear in JSON. They are loaded for
/// the first protobuf value.
///
/// A line of the resource has a message's `API_VERSION.NAME`, then `NUMBER:NAME:TYPE` for each
/// field:
///
/// | notation | meaning |
/// |---|---|
/// | the name `-` | the field's own fields appear in its place |
/// | `*T`, `[]T`, `{}T` | a pointer, a list, a map with strings as keys |
/// | `T?`, `T!` | Go's `omitempty` and `omitzero` |
/// | `Name` | a message of the same API version |
/// | `name` | a type that [ProtobufObjectReader] has code for |
final class KubernetesSchemas {
  private static final Pattern FIELD = Pattern.compile("(\\d+):(.+):(\\W*)(.+?)([?!]?)");
  private static final Map<String, String> LINES = load();
  private static final Map<String, List<Field>> PARSED = new ConcurrentHashMap<>();

  enum Shape {
    VALUE,
    POINTER,
    LIST,
    MAP
  }

  /// @param type a message's full name, or a type in lower case
  record Field(
      int number, String name, Shape shape, String type, boolean omitEmpty, boolean omitZero) {
    boolean isInline() {
      return name.equals("-");
    }
  }

  private KubernetesSchemas() {}

  /// Returns the fields of a message, or none if it is unknown.
  static List<Field> fields(String message) {
    String line = LINES.get(message);
    if (line == null) {
      return List.of();
    }
    return PARSED.computeIfAbsent(
        message,
        _ -> Arrays.stream(line.split(" ")).skip(1).map(word -> field(message, word)).toList());
  }

  private static Field field(String message, String word) {
    Matcher parts = FIELD.matcher(word);
    if (!parts.matches()) {
      throw new IllegalStateException("bad field " + word + " of " + message);
    }
    Shape shape =
        switch (parts.group(3)) {
          case "" -> Shape.VALUE;
          case "*" -> Shape.POINTER;
          case "[]" -> Shape.LIST;
          case "{}" -> Shape.MAP;
          default -> throw new IllegalStateException("bad type " + word + " in " + message);
        };
    String type = parts.group(4);
    if (Character.isUpperCase(type.charAt(0))) {
      type = message.substring(0, message.lastIndexOf('.') + 1) + type;
    }
    String omit = parts.group(5);
    return new Field(
        Integer.parseInt(parts.group(1)),
        parts.group(2),
        shape,
        type,
        !omit.isEmpty(),
        omit.equals("!"));
  }

  private static Map<String, String> load() {
    try (InputStream in =
        Objects.requireNonNull(KubernetesSchemas.class.getResourceAsStream("kubernetes.schemas"))) {
      Map<String, String> lines = new HashMap<>();
      new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.startsWith("#"))
          .forEach(line -> lines.put(line.split(" ", 2)[0], line));
      return lines;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
