package dev.etcdj.etcdctl.ui;

import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.text.GoText;
import dev.etcdj.proto.text.KeySeparators;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// A request to a route. A parameter that is missing is empty, and one that is malformed throws
/// [IllegalArgumentException].
record UiQuery(String path, Map<String, List<String>> parameters) {
  String text(String name) {
    return parameters.getOrDefault(name, List.of("")).getFirst();
  }

  /// Returns a key or a prefix, which the page writes as `SafeText` does.
  ByteString key(String name) {
    try {
      return GoText.unescape(text(name));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("write a backslash as \\\\, and any byte as \\xNN", e);
    }
  }

  KeySeparators separators() {
    return KeySeparators.orSlash(key("separators"));
  }

  /// Returns the revision to read at; 0 for the newest.
  long revision() {
    return number("revision");
  }

  /// Returns the time, which the page gives in milliseconds since 1970.
  Instant time() {
    return Instant.ofEpochMilli(number("time"));
  }

  private long number(String name) {
    String text = text(name);
    if (!text.matches("\\d{0,18}")) {
      throw new IllegalArgumentException("the " + name + " must be a whole number, not " + text);
    }
    return text.isEmpty() ? 0 : Long.parseLong(text);
  }

  /// Returns the one of `choices` that the parameter names in lower case.
  <E extends Enum<E>> E choice(String name, List<E> choices) {
    for (E choice : choices) {
      if (choice.name().toLowerCase(Locale.ROOT).equals(text(name))) {
        return choice;
      }
    }
    throw new IllegalArgumentException(
        name + " must be one of " + choices.toString().toLowerCase(Locale.ROOT));
  }
}
