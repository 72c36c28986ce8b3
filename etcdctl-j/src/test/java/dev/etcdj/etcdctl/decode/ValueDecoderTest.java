package dev.etcdj.etcdctl.decode;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.UInt64Value;
import com.google.protobuf.UnknownFieldSet;
import dev.etcdj.proto.text.GoQuotes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.zip.CRC32C;
import java.util.zip.Deflater;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/// Guarantee: any bytes give an object or a reason, no field is dropped, and the text is safe for a
/// terminal. `testing/kubernetes/kubernetes` and `kubernetes-schemas` compare with Kubernetes
/// itself.
class ValueDecoderTest {
  private static final ByteString POD =
      object(
          "v1",
          "Pod",
          1,
          message(
              1,
              "web",
              2,
              "",
              8,
              message(1, 60, 2, 0),
              11,
              message(1, "app", 2, ""),
              17,
              message(7, message(1, "{\"f:spec\":{}}"))),
          2,
          message(
              1,
              message(1, "tmp", 2, message(2, message(2, message(1, "1Gi")))),
              11,
              0,
              21,
              0,
              25,
              -1));
  private static final ByteString CBOR =
      ByteString.fromHex("d9d9f7a3416142c3a44162d641ff416383f93e0020f6");

  @Test
  void protobufFollowsTheJsonRulesOfGo() {
    assertDecodes(
        "protobuf",
        """
        {apiVersion: v1, kind: Pod,
         metadata: {name: web, creationTimestamp: '1970-01-01T00:01:00Z', labels: {app: ''},
                    managedFields: [{fieldsV1: {'f:spec': {}}}]},
         spec: {volumes: [{name: tmp, emptyDir: {sizeLimit: 1Gi}}], containers: null,
                automountServiceAccountToken: false, priority: -1}}
        """,
        POD);
  }

  @Test
  void whatTheSchemasLackIsShownByNumber() {
    assertDecodes(
        "protobuf",
        "{apiVersion: v9, kind: New, '1': {'1': web}, '2': [0, 7], '3': 'base64:/w=='}",
        object("v9", "New", 1, message(1, "web"), 2, 0, 2, 7, 3, ByteString.fromHex("ff")));
    assertDecodes(
        "protobuf",
        """
        {apiVersion: v1, kind: Pod, metadata: {'1': 5, '8': {'3': 1}},
         spec: {containers: null, volumes: [{'99': outer, '2.99': inner}]}}
        """,
        object(
            "v1",
            "Pod",
            1,
            message(1, 5, 8, message(3, 1)),
            2,
            message(1, message(99, "outer", 2, message(99, "inner")))));
  }

  @Test
  void cborHasTextsAsByteStrings() {
    assertDecodes("CBOR", "{a: 'ä', b: '/w==', c: [1.5, -1, null]}", CBOR);
  }

  @Test
  void aShortFloatOfCborIsADouble() {
    assertDecodes("CBOR", "{a: 0.10000000149011612}", ByteString.fromHex("d9d9f7a14161fa3dcccccd"));
  }

  @Test
  void compressedValuesAreCheckedAndInflated() {
    assertDecodes("compressed protobuf", decode(POD).json(), deflated(POD, POD.size()));
    assertDecodes("compressed CBOR", decode(CBOR).json(), frame(0, CBOR));
    assertRefused("checksum", frame(0, CBOR).concat(utf8("x")));
    assertRefused("algorithm 2", frame(2, CBOR));
    assertRefused("declared length", deflated(POD, POD.size() + 1));
    assertRefused("declared length", deflated(utf8(" ".repeat(8 << 20)), 10));
    assertRefused("4 MiB", deflated(POD, 1L << 40));
    assertRefused("4 MiB", deflated(POD, -1));
  }

  /// The frame is from `TestDecodesPinnedFrames` of k8s.io/apiserver v0.38.
  @Test
  void readsAFrameThatKubernetesWrote() throws IOException {
    String frame =
        "006b3873013c0c8d998001bcc7b10900300804c055b240c84ec1af44145e0bb7770bcbd3"
            + "fab86c26ec85cbd9f6040000ffff";
    assertEquals(
        utf8("kube-system/pod ".repeat(8)), CompressionFrame.content(ByteString.fromHex(frame)));
  }

  @Test
  void depthAndFieldsAreBounded() {
    ByteString nested = message(1, 1);
    for (int i = 0; i < 300; i++) {
      nested = message(1, nested);
    }
    assertRefused("nested", object("v9", "New", 1, nested));
    assertRefused("nested", utf8("{\"a\":".repeat(50_000)));
    assertRefused("nested", ByteString.fromHex("d9d9f7" + "81".repeat(50_000)));
    assertRefused("malformed", ByteString.fromHex("d9d9f7" + "c482".repeat(50_000)));
    assertRefused("malformed", ByteString.fromHex("d9d9f7a15a7ffffff0"));
    assertRefused("malformed", ByteString.fromHex("d9d9f7a141615a7ffffff0"));
    assertRefused("too many", object("v1", "Pod", 2, ByteString.fromHex("1200".repeat(400_000))));
  }

  @Test
  void otherValuesSayWhatTheyAre() {
    assertRefused(
        "encrypted this value with kms:v2 and the key vault.", utf8("k8s:enc:kms:v2:vault:a:b"));
    assertRefused("encrypted this value.", utf8("k8s:enc:kms:v2:\033:"));
    assertRefused("twice", utf8("{\"a\":1,\"a\":2}"));
    assertRefused("after its end", utf8("{}{}"));
    assertEquals(new DecodedValue("", null, "", false), decode(utf8("plain")));
  }

  @Test
  void aSecretIsHiddenWhereverItsDataAre() {
    for (String version : List.of("v1", "v9")) {
      ByteString entry = message(1, "password", 2, "tea");
      ByteString value =
          object(version, "Secret", 1, message(12, entry), 2, entry, 4, entry, 9, "tea");
      DecodedValue secret = decode(value);
      String hidden = secret.withoutSecrets().yaml();
      assertFalse(hidden.contains("tea") || hidden.contains("dGVh"), hidden);
      assertTrue(secret.yaml().contains("tea"));
      assertTrue(
          ValueDecoder.decode(utf8("/registry/secrets/a/b"), value.substring(0, 40)).secret());
    }
    assertEquals(decode(POD), decode(POD).withoutSecrets());
  }

  @Test
  void textsArePrintableAndParseBack() {
    String[] parts =
        "a|1|.|e|no|~|null| |\n|\n|\t|\r|:|#|-|---|'|\"|\\|\033|\u009b|\u0085|\u202e|\u2028|\u00a0|😀|\udb40\udc01|<<"
            .split("\\|");
    Random random = new Random(1);
    Gson gson = new Gson();
    for (int round = 0; round < 2000; round++) {
      StringBuilder text = new StringBuilder();
      random.ints(random.nextInt(5), 0, parts.length).forEach(part -> text.append(parts[part]));
      Object given =
          round % 4 == 0 ? text.toString() : Map.of(text.toString(), List.of(text.toString()));
      JsonElement document = gson.toJsonTree(given);
      String yaml = DocumentText.yaml(document);
      String json = DocumentText.json(document, "");
      assertPrintable(yaml + json);
      assertEquals(given, new Yaml().load(yaml), yaml);
      assertEquals(document, JsonParser.parseString(json));
    }
  }

  @Test
  void damagedValuesGiveAnObjectOrANote() {
    Random random = new Random(1);
    for (ByteString whole : List.of(POD, CBOR, utf8(decode(CBOR).json()))) {
      for (int round = 0; round < Integer.getInteger("rounds", 2000); round++) {
        byte[] bytes = whole.toByteArray();
        random
            .ints(1 + random.nextInt(3), 4, bytes.length)
            .forEach(at -> bytes[at] = (byte) random.nextInt());
        DecodedValue decoded = decode(ByteString.copyFrom(bytes));
        assertEquals(decoded.object() != null, decoded.note().isEmpty());
        assertPrintable(decoded.yaml() + decoded.json() + decoded.note());
      }
    }
  }

  private static void assertPrintable(String text) {
    assertTrue(
        text.codePoints().allMatch(c -> c == '\n' || c == '\t' || GoQuotes.printable(c)), text);
  }

  private static void assertDecodes(String encoding, String expected, ByteString value) {
    DecodedValue decoded = decode(value);
    assertEquals(
        JsonParser.parseString(expected), JsonParser.parseString(decoded.json()), decoded.note());
    assertEquals(encoding, decoded.encoding());
  }

  private static void assertRefused(String reason, ByteString value) {
    DecodedValue decoded = decode(value);
    assertNull(decoded.object());
    assertTrue(decoded.note().contains(reason), decoded.note());
  }

  private static DecodedValue decode(ByteString value) {
    return ValueDecoder.decode(utf8("key"), value);
  }

  private static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static ByteString object(String version, String kind, Object... fields) {
    return utf8("k8s\0").concat(message(1, message(1, version, 2, kind), 2, message(fields)));
  }

  /// Encodes pairs of a field's number and its value.
  private static ByteString message(Object... fields) {
    UnknownFieldSet.Builder message = UnknownFieldSet.newBuilder();
    for (int i = 0; i < fields.length; i += 2) {
      int number = (Integer) fields[i];
      switch (fields[i + 1]) {
        case Integer value -> message.mergeVarintField(number, value);
        case String value -> message.mergeLengthDelimitedField(number, utf8(value));
        default -> message.mergeLengthDelimitedField(number, (ByteString) fields[i + 1]);
      }
    }
    return message.build().toByteString();
  }

  private static ByteString deflated(ByteString content, long declaredBytes) {
    try (Deflater deflater = new Deflater(1, true)) {
      deflater.setInput(content.toByteArray());
      deflater.finish();
      byte[] stream = new byte[1 << 16];
      ByteString varint = UInt64Value.of(declaredBytes).toByteString().substring(1);
      return frame(1, varint.concat(ByteString.copyFrom(stream, 0, deflater.deflate(stream))));
    }
  }

  private static ByteString frame(int algorithm, ByteString body) {
    ByteString head = utf8("\0k8s" + (char) algorithm);
    CRC32C checksum = new CRC32C();
    checksum.update(head.concat(body).toByteArray());
    ByteBuffer sum =
        ByteBuffer.allocate(4).order(ByteOrder.LITTLE_ENDIAN).putInt((int) checksum.getValue());
    return head.concat(ByteString.copyFrom(sum.array())).concat(body);
  }
}
