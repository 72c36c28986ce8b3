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
import dev.etcdj.proto.etcdserverpb.AuthenticateRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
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

/// Guarantee: JSON means what it means to etcd's gateway, and what etcd refuses is refused with the
/// cause. Source of the expectations: responses of etcd 3.7.1, except for the texts of errors.
class JsonTextTest {
  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static Message read(String json, Message example) {
    JsonBody body = new JsonBody(1 << 20, Long.MAX_VALUE);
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
        "{bad | malformed JSON at line 1 column 3",
        "{'key':1} | malformed JSON at",
        "{key:\"\"} | malformed JSON at",
        "{\"key\":\"\",} | malformed JSON at",
        "{\"key\" 1} | malformed JSON at",
        "{\"key\":\"\" \"a\"} | malformed JSON at",
        "{/**/} | malformed JSON at",
        "{\"a\":[1 2]} | malformed JSON at",
        "{\"a\":[1,]} | malformed JSON at",
        "{\"a\":[1}] | malformed JSON at",
        "{\"a\":TRUE} | malformed JSON at",
        "{\"a\":\"x\\q\"} | malformed JSON at",
        "{\"a\":\"x\ty\"} | malformed JSON: control character in a string",
        "{\"limit\":\"\\u00zz\"} | malformed JSON at",
        "{\"limit\":-} | malformed JSON at",
        "{\"limit\":1.} | malformed JSON at",
        "{\"limit\":1ex} | malformed JSON at",
        "{\"limit\":01} | malformed JSON at",
        "{\"key\":\"\" | unexpected EOF",
        "é | malformed JSON: a request must be an object",
        "[] | malformed JSON: a request must be an object",
        "null | malformed JSON: a request must be an object",
        "{\"key\":1234} | invalid value for bytes field key at line 1 column 12 path $.key",
        "{\"key\":true} | invalid value for bytes field key",
        "{\"key\":[\"YQ==\"]} | invalid value for bytes field key",
        "{\"key\":\"***\"} | invalid value for bytes field key",
        "{\"key\":\"Zm9vYg=\"} | invalid value for bytes field key",
        "{\"key\":{}} | invalid value for bytes field key",
        "{\"é\":1,\"limit\":1.5} | invalid value for int64 field limit",
        "{\"limit\":1e100} | invalid value for int64 field limit",
        "{\"limit\":1e999999999} | invalid value for int64 field limit",
        "{\"limit\":1e-999999999} | invalid value for int64 field limit",
        "{\"limit\":\"+5\"} | invalid value for int64 field limit",
        "{\"limit\":9223372036854775808} | invalid value for int64 field limit",
        "{\"keys_only\":\"true\"} | invalid value for bool field keys_only",
        "{\"key\":\"\",\"key\":\"\"} | duplicate field key",
        "{\"range_end\":\"\",\"rangeEnd\":\"\"} | duplicate field range_end",
        "{\"sort_order\":1.5} | invalid value for enum field sort_order",
      })
  void whatEtcdRefusesIsRefusedWithItsCause(String json, String error) {
    EtcdException refused =
        assertThrows(
            EtcdException.class, () -> read(json, RangeRequest.getDefaultInstance()), json);
    assertEquals(RpcError.Code.INVALID_ARGUMENT, refused.code());
    assertTrue(refused.text().startsWith(error), refused.text());
  }

  @Test
  void aOneofIsSetOnce() {
    String twice = "{\"success\":[{\"request_range\":{},\"requestPut\":{}}]}";
    EtcdException refused =
        assertThrows(EtcdException.class, () -> read(twice, TxnRequest.getDefaultInstance()));
    assertTrue(refused.text().startsWith("oneof etcdserverpb.RequestOp.request is already set"));
  }

  @Test
  void bytesMayHaveLineBreaksOrTheAlphabetForUrls() {
    ByteString abc = ByteString.copyFromUtf8("abc");
    assertEquals(
        PutRequest.newBuilder().setKey(abc).setValue(ByteString.fromHex("fbff")).build(),
        read("{\"key\":\"YW\\r\\nJj\",\"value\":\"-_8\"}", PutRequest.getDefaultInstance()));
    assertEquals(
        LeaseTimeToLiveResponse.newBuilder().addKeys(abc).addKeys(abc).build(),
        read("{\"keys\":[\"YWJj\",\"YWJj\\n\"]}", LeaseTimeToLiveResponse.getDefaultInstance()));
  }

  /// Either would be stored with a replacement character, so that two passwords become one.
  @Test
  void aStringMustBeUnicode() {
    Message example = AuthenticateRequest.getDefaultInstance();
    assertThrows(EtcdException.class, () -> read("{\"password\":\"\\ud83d\"}", example));
    byte[] latin1 = "{\"password\":\"é\"}".getBytes(StandardCharsets.ISO_8859_1);
    assertThrows(EtcdException.class, () -> JsonDecoder.decode(latin1, example));
  }

  @Test
  void aLongListKeepsAllKnownValuesInOrder() {
    WatchCreateRequest.Builder expected = WatchCreateRequest.newBuilder();
    for (int i = 0; i < 1_100; i++) {
      expected.addFiltersValue(1).addFiltersValue(0).addFiltersValue(7);
    }
    String json = "{\"filters\":[" + "\"NODELETE\",0,7,\"SMELL\",".repeat(1_100) + "\"1\"]}";
    assertEquals(expected.build(), read(json, WatchCreateRequest.getDefaultInstance()));
  }

  /// `JsonFormat` alone stops at 50 transactions; `--max-txn-ops` allows 128.
  @Test
  void transactionsNestUpToTheDepthLimit() {
    String json = "{\"success\":[{\"request_txn\":".repeat(333) + "{}" + "}]}".repeat(333);
    Message txn = read(json, TxnRequest.getDefaultInstance());
    assertArrayEquals(bytes(json), new JsonEncoder().message(txn).toByteArray());
  }

  @Test
  void noPrefixOfAWellFormedObjectIsRefused() {
    JsonBody body = new JsonBody(1 << 10, Long.MAX_VALUE);
    for (byte next : bytes("{\"a\" : [true,false,null,-1.5e+3,0,{}],\"é\\u0041\\\\\":\"\\\"\"")) {
      body.add(Unpooled.wrappedBuffer(new byte[] {next}));
      assertNull(body.next());
    }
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
        "\"a\\\"\\\\\\n\\u0001<>&='\u2028é\\\\u003d\"",
        new String(
            new JsonEncoder().string("a\"\\\n\u0001<>&='\u2028é\\u003d").toByteArray(),
            StandardCharsets.UTF_8));
    Message put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build();
    assertArrayEquals(bytes("{\"key\":\"YQ==\"}"), new JsonEncoder().message(put).toByteArray());
  }

  /// Whatever the pieces, the values are the same, and none is held longer than needed.
  @Test
  void valuesAreFoundInPiecesOfAnySize() {
    String text = " {\"ID\":\"7\"} {}\n{\"\\\\\":[\"}\"]}{\"a\":{\"b\":\"\\\"}\"}} ";
    List<String> expected =
        List.of("{\"ID\":\"7\"}", "{}", "{\"\\\\\":[\"}\"]}", "{\"a\":{\"b\":\"\\\"}\"}}");
    for (int size = 1; size <= text.length(); size++) {
      JsonBody body = new JsonBody(32, Long.MAX_VALUE);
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
      JsonBody body = new JsonBody(1 << 20, Long.MAX_VALUE);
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
    JsonBody body = new JsonBody(8, Long.MAX_VALUE);
    body.add(Unpooled.wrappedBuffer(bytes("{\"a\": ")));
    assertNull(body.next());
    assertThrows(EtcdException.class, () -> body.add(Unpooled.wrappedBuffer(bytes("123"))));
  }

  @Test
  void nestingIsBounded() {
    String deep = "{\"a\":" + "[".repeat(2_000);
    assertEquals(
        "exceeded max depth",
        assertThrows(EtcdException.class, () -> read(deep, LeaseGrantRequest.getDefaultInstance()))
            .text());
    assertArrayEquals(
        bytes("{}"), new JsonEncoder().message(TxnRequest.getDefaultInstance()).toByteArray());
  }

  @Test
  void anIncompleteBodyShowsItsKeyAndItsMemory() {
    JsonBody body = new JsonBody(1 << 20, Long.MAX_VALUE);
    body.add(Unpooled.wrappedBuffer(bytes("{\"key\": \"L2EvYi9j\", \"value\": \"")));
    body.add(Unpooled.wrappedBuffer(bytes("A".repeat(60_000))));
    assertEquals("/a/b/c", body.firstKey().toStringUtf8());
    assertEquals(body.pendingBytes(), body.heapBytes());
    body.clear();
    assertEquals(0, body.heapBytes());
  }
}
