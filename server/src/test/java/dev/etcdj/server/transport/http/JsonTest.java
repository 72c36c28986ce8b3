package dev.etcdj.server.transport.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantees the bytes of the endpoints' JSON. Source: what `encoding/json` of Go 1.26 prints.
class JsonTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          plain        | "plain"
          a"b\\\\c     | "a\\"b\\\\\\\\c"
          <b>&'=       | "\\u003cb\\u003e\\u0026'="
          ü/€          | "ü/€"
          """)
  void strings(String text, String json) {
    assertEquals(json, Json.of(out -> out.value(text)));
  }

  @Test
  void controlCharacters() {
    assertEquals(
        "\"\\n\\r\\t\\b\\f\\u0000\\u001f\\u2028\\u2029\u007f\"",
        Json.of(out -> out.value("\n\r\t\b\f\0\u001f\u2028\u2029\u007f")));
  }

  @Test
  void objectsHaveNoWhiteSpace() {
    assertEquals(
        "{\"a\":\"\",\"b\":[\"x\",\"y\"]}",
        Json.of(
            out -> {
              out.beginObject().name("a").value("").name("b").beginArray();
              out.value("x").value("y").endArray().endObject();
            }));
  }
}
