package dev.etcdj.server.api.gateway;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.etcdj.proto.etcdserverpb.AlarmMember;
import dev.etcdj.proto.etcdserverpb.AlarmResponse;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: JSON means what it means to etcd's gateway, and what is wrong with it is told in the
/// same words. Source of the expectations: answers of etcd 3.7.1.
class JsonTextTest {
  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static Message read(String json, Message example) {
    JsonBody body = new JsonBody(1 << 20, _ -> {});
    body.add(Unpooled.wrappedBuffer(bytes(json)));
    body.complete();
    byte[] value = body.next();
    return value == null ? example : JsonDecoder.decode(value, example);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "{bad | invalid character 'b' looking for beginning of object key string",
        "{'key':1} | invalid character '\\'' looking for beginning of object key string",
        "{\"key\":\"\",} | invalid character '}' looking for beginning of object key string",
        "{\"key\" 1} | invalid character '1' after object key",
        "{\"key\":\"\" \"a\"} | invalid character '\"' after object key:value pair",
        "[1 2] | invalid character '2' after array element",
        "[1,] | invalid character ']' looking for beginning of value",
        "é | invalid character 'Ã' looking for beginning of value",
        "trux | invalid character 'x' in literal true (expecting 'e')",
        "\"x\\q\" | invalid character 'q' in string escape code",
        "{\"limit\":\"\\u00zz\"} | invalid character 'z' in \\u hexadecimal character escape",
        "{\"limit\":-} | invalid character '}' in numeric literal",
        "{\"limit\":1.} | invalid character '}' after decimal point in numeric literal",
        "{\"limit\":1ex} | invalid character 'x' in exponent of numeric literal",
        "{\"limit\":01} | invalid character '1' after object key:value pair",
        "{\"key\":\"\" | unexpected EOF",
        "- | unexpected EOF",
        "[] | proto: syntax error (line 1:1): unexpected token [",
        "null | proto: syntax error (line 1:1): unexpected token null",
        "{\"key\":1} | proto: (line 1:8): invalid value for bytes field key: 1",
        "{\"key\":\"***\"} | proto: (line 1:8): invalid value for bytes field key: \"***\"",
        "{\"key\":\"Zm9vYg=\"} | proto: (line 1:8): invalid value for bytes field key: \"Zm9vYg=\"",
        "{\"key\":{}} | proto: (line 1:8): invalid value for bytes field key: {",
        "{\"é\":1,\"limit\":1.5} | proto: (line 1:16): invalid value for int64 field limit: 1.5",
        "{\"limit\":1e100} | proto: (line 1:10): invalid value for int64 field limit: 1e100",
        "{\"limit\":\"+5\"} | proto: (line 1:10): invalid value for int64 field limit: \"+5\"",
        "{\"limit\":9223372036854775808} | proto: (line 1:10): invalid value for int64 field limit:"
            + " 9223372036854775808",
        "{\"keys_only\":\"true\"} | proto: (line 1:14): invalid value for bool field keysOnly:"
            + " \"true\"",
        "{\"range_end\":\"\",\"rangeEnd\":\"\"} | proto: (line 1:17): duplicate field \"rangeEnd\"",
        "{\"sort_order\":1.5} | proto: (line 1:15): invalid value for enum field sortOrder: 1.5",
      })
  void whatIsWrongIsToldInTheSameWords(String json, String error) {
    EtcdException refused =
        assertThrows(
            EtcdException.class, () -> read(json, RangeRequest.getDefaultInstance()), json);
    assertEquals(error, refused.text());
  }

  @Test
  void aOneofIsSetOnce() {
    String twice = "{\"success\":[{\"request_range\":{},\"requestPut\":{}}]}";
    EtcdException refused =
        assertThrows(EtcdException.class, () -> read(twice, TxnRequest.getDefaultInstance()));
    assertEquals(
        "proto: (line 1:33): error parsing \"requestPut\", oneof etcdserverpb.RequestOp.request is"
            + " already set",
        refused.text());
  }

  @Test
  void valuesMayBeWrittenInSeveralWays() {
    RangeRequest expected =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("foo??>"))
            .setLimit(10)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .setKeysOnly(true)
            .build();
    for (String json :
        List.of(
            "{\"key\":\"Zm9vPz8+\",\"limit\":10,\"sort_order\":\"DESCEND\",\"keys_only\":true}",
            "{\"key\":\"Zm9vPz8-\",\"limit\":\"1e1\",\"sortOrder\":2,\"keysOnly\":true}",
            " {\"k\\u0065y\":\"Zm9vPz8+\",\"limit\":10.0,\"sortOrder\":2.0,\"keysOnly\":true,"
                + "\"revision\":null,\"sort_target\":\"SMELL\",\"new\":{\"a\":[1,{\"b\":\"}\"}]}} x")) {
      assertEquals(expected, read(json, RangeRequest.getDefaultInstance()), json);
    }
  }

  @Test
  void messagesArePrintedAsEtcdPrintsThem() {
    AlarmResponse response =
        AlarmResponse.newBuilder()
            .addAlarms(AlarmMember.newBuilder().setMemberID(-1).setAlarm(AlarmType.NOSPACE))
            .addAlarms(AlarmMember.newBuilder().setAlarmValue(77))
            .addAlarms(AlarmMember.getDefaultInstance())
            .build();
    assertEquals(
        "{\"alarms\":[{\"memberID\":\"18446744073709551615\",\"alarm\":\"NOSPACE\"},"
            + "{\"alarm\":77},{}]}",
        new String(new JsonEncoder().message(response).toByteArray(), StandardCharsets.UTF_8));
    assertEquals(
        "\"a\\\"\\\\\\n\\u0001<é\"",
        new String(
            new JsonEncoder().string("a\"\\\n\u0001<é").toByteArray(), StandardCharsets.UTF_8));
  }

  /// Whatever the pieces, the values are the same, and none is held longer than needed.
  @Test
  void valuesAreFoundInPiecesOfAnySize() {
    String text = " {\"ID\":\"7\"} {}\n12 [\"}\"]{\"a\":{\"b\":\"\\\"}\"}}3";
    List<String> expected =
        List.of("{\"ID\":\"7\"}", "{}", "12", "[\"}\"]", "{\"a\":{\"b\":\"\\\"}\"}}", "3");
    for (int size = 1; size <= text.length(); size++) {
      JsonBody body = new JsonBody(32, _ -> {});
      List<String> found = new ArrayList<>();
      for (int at = 0; at < text.length(); at += size) {
        take(body, found);
        String piece = text.substring(at, Math.min(text.length(), at + size));
        if (size <= 8) {
          body.add(Unpooled.wrappedBuffer(bytes(piece)));
        } else {
          piece
              .chars()
              .forEach(
                  c -> {
                    body.add(Unpooled.wrappedBuffer(new byte[] {(byte) c}));
                    take(body, found);
                  });
        }
      }
      body.complete();
      take(body, found);
      assertEquals(expected, found, "pieces of " + size);
      assertNull(body.next());
    }
  }

  private static void take(JsonBody body, List<String> found) {
    for (byte[] value = body.next(); value != null; value = body.next()) {
      found.add(new String(value, StandardCharsets.UTF_8));
    }
  }

  /// Whatever comes is a request or an error for its sender, and nothing else.
  @Test
  void damagedTextIsReadOrRefused() {
    String text =
        "{\"compare\":[{\"key\":\"YQ==\",\"version\":\"1\",\"result\":\"LESS\"}],\"success\":"
            + "[{\"requestPut\":{\"key\":\"Yg==\",\"lease\":-1.5e3,\"prev_kv\":true}},{\"request_txn\":"
            + "{\"failure\":[{\"request_range\":{\"key\":\"\\u0041\\ud83d\\ude00é\",\"x\":null}}]}}]}";
    byte[] signs = bytes("{}[]\",:\\u0-.e1tn \u00e9");
    Random random = new Random(7);
    int read = 0;
    for (int i = 0; i < 20_000; i++) {
      byte[] damaged = bytes(text);
      for (int j = random.nextInt(4); j >= 0; j--) {
        damaged[random.nextInt(damaged.length)] = signs[random.nextInt(signs.length)];
      }
      JsonBody body = new JsonBody(1 << 20, _ -> {});
      body.add(Unpooled.wrappedBuffer(damaged, 0, damaged.length - random.nextInt(2)));
      body.complete();
      try {
        byte[] value = body.next();
        if (value != null) {
          var _ = JsonDecoder.decode(value, TxnRequest.getDefaultInstance());
          read++;
        }
      } catch (EtcdException refused) {
        assertEquals(RpcError.Code.INVALID_ARGUMENT, refused.code());
      }
    }
    assertTrue(read > 100, "only " + read + " were still right");
  }

  @Test
  void aBodyIsHeldUpToItsBound() {
    JsonBody body = new JsonBody(8, _ -> {});
    body.add(Unpooled.wrappedBuffer(bytes("{\"a\": ")));
    assertNull(body.next());
    assertThrows(EtcdException.class, () -> body.add(Unpooled.wrappedBuffer(bytes("123"))));
  }

  @Test
  void nestingIsBounded() {
    String deep = "[".repeat(2_000);
    assertEquals(
        "exceeded max depth",
        assertThrows(EtcdException.class, () -> read(deep, LeaseGrantRequest.getDefaultInstance()))
            .text());
    assertArrayEquals(
        bytes("{}"), new JsonEncoder().message(TxnRequest.getDefaultInstance()).toByteArray());
  }

  @Test
  void aLongBodyReservesItsMemoryAsItGrows() {
    List<Integer> reserved = new ArrayList<>();
    JsonBody body = new JsonBody(1 << 20, reserved::add);
    body.add(Unpooled.wrappedBuffer(new byte[1_000]));
    assertEquals(List.of(), reserved);
    body.add(Unpooled.wrappedBuffer(new byte[59_000]));
    body.add(Unpooled.wrappedBuffer(new byte[1]));
    assertEquals(List.of(60_000, 60_000), reserved);
  }
}
