package dev.etcdj.core.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonObject;
import com.google.gson.Strictness;
import java.math.BigInteger;
import java.util.Objects;

/// Converts records, lists and maps to JSON and back. The names of a record's components are the
/// keys, in their order. A null component is omitted, and no white space is written. Thread-safe.
public final class Json {
  private static final Gson GSON =
      new GsonBuilder().disableHtmlEscaping().setStrictness(Strictness.LEGACY_STRICT).create();

  private Json() {}

  public static String text(Object value) {
    return GSON.toJson(value);
  }

  public static byte[] bytes(Object value) {
    return text(value).getBytes(UTF_8);
  }

  /// The fields of a record, for a caller that changes them.
  public static JsonObject tree(Record value) {
    return GSON.toJsonTree(value).getAsJsonObject();
  }

  /// The text for an HTTP response. Go escapes three characters so that a browser cannot take the
  /// text for HTML; Gson would escape more. Outside of strings JSON has none of them.
  public static String forHttp(Object value) {
    return text(value).replace("<", "\\u003c").replace(">", "\\u003e").replace("&", "\\u0026");
  }

  /// Ignores unknown keys. A missing key gives null, 0 or false.
  ///
  /// @throws IllegalArgumentException if `json` is no value of that type, or is `null`
  public static <T> T parse(byte[] json, Class<T> type) {
    try {
      return Objects.requireNonNull(GSON.fromJson(new String(json, UTF_8), type), "no value");
    } catch (RuntimeException e) {
      throw new IllegalArgumentException("unexpected JSON: " + e.getMessage(), e);
    }
  }

  /// The number that stands for an unsigned `value`, such as a member's ID.
  public static BigInteger unsigned(long value) {
    return new BigInteger(Long.toUnsignedString(value));
  }
}
