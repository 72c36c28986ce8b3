package dev.etcdj.core.json;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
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
    assertEquals(json, Json.forHttp(text));
  }

  @Test
  void controlCharacters() {
    assertEquals(
        "\"\\n\\r\\t\\b\\f\\u0000\\u001f\\u2028\\u2029\u007f\"",
        Json.forHttp("\n\r\t\b\f\0\u001f\u2028\u2029\u007f"));
  }

  private record Fields(String b, String omitted, List<String> a) {}

  @Test
  void aRecordKeepsItsOrderAndHasNoWhiteSpace() {
    assertEquals(
        "{\"b\":\"\",\"a\":[\"x\",\"y\"]}", Json.forHttp(new Fields("", null, List.of("x", "y"))));
  }
}
