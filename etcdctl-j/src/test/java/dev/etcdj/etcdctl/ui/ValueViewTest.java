package dev.etcdj.etcdctl.ui;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.etcdctl.ui.ValueView.Notation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a response holds a Secret's data, in any form, only if the request asks for them.
class ValueViewTest {
  private static final String SECRET = "{\"apiVersion\":\"v1\",\"kind\":\"Secret\",";
  private static final String PROTOBUF = "k8s\0\n\14\n\2v1\22\6Secret";

  private static ValueView view(String key, String value, boolean reveal) {
    return ValueView.of(copyFromUtf8(key), copyFromUtf8(value), Notation.YAML, reveal);
  }

  /// The data are `hunter`, which is `aHVudGVy` in Base64. The last two values are cut short.
  @ParameterizedTest
  @ValueSource(
      strings = {
        SECRET + "\"data\":{\"p\":\"aHVudGVy\"}}",
        SECRET + "\"metadata\":{\"annotations\":{\"last-applied\":\"aHVudGVy\"}}}",
        PROTOBUF + "\22\15\22\13\n\1p\22\6hunter",
        PROTOBUF + "\22\77\22\13\n\1p\22\6hunter",
        SECRET + "\"data\":{\"p\":\"aHVudGVy\""
      })
  void sendsASecretsDataOnlyOnRequest(String value) {
    ValueView hidden = view("/registry/secrets/shop/db", value, false);
    assertNull(hidden.stored());
    assertFalse(holdsData(hidden), hidden::toString);
    assertTrue(holdsData(view("/registry/secrets/shop/db", value, true)));
  }

  private static boolean holdsData(ValueView view) {
    return UiResponse.json(view).body().toStringUtf8().matches(".*(hunter|aHVudGVy).*");
  }

  @Test
  void leavesOtherJsonAsItIsStored() {
    ValueView view = view("/app/config", "{\"z\":1,\"a\":2}", false);
    assertNull(view.object());
    assertEquals("{\"z\":1,\"a\":2}", view.stored().text());
  }

  @Test
  void cutsALargeObjectBetweenTwoCharacters() {
    String start = "x".repeat(ValueView.MAX_OBJECT_CHARS - 1);
    assertEquals(
        new ValueView.ObjectText(start, true),
        ValueView.ObjectText.of(start + Character.toString(0x1f600)));
  }
}
