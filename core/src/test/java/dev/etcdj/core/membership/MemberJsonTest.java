package dev.etcdj.core.membership;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a member's bytes in the store and in the WAL stay those of release 0.6.0, and what
/// etcd writes is read.
class MemberJsonTest {
  @Test
  void allKeysKeepTheirOrderAndTheirEscapes() {
    Member member =
        new Member(-2, "é\"\n\u2028<&='", List.of("http://a:1?x=y", "b"), List.of("c"), true);
    byte[] json = MemberJson.encodeAddition(member, 3);
    assertEquals(
        "{\"id\":18446744073709551614,\"peerURLs\":[\"http://a:1?x=y\",\"b\"],\"isLearner\":true,"
            + "\"name\":\"é\\\"\\n\\u2028<&='\",\"clientURLs\":[\"c\"],\"maxLearners\":3}",
        new String(json, UTF_8));
    assertEquals(
        new MemberJson.Context(member, false, OptionalInt.of(3)), MemberJson.decodeContext(json));
  }

  @Test
  void onlyThePeerUrlsAreWrittenWhenEmpty() {
    Member bare = new Member(1, "", List.of(), List.of(), false);
    assertEquals("{\"id\":1,\"peerURLs\":[]}", new String(MemberJson.encode(bare), UTF_8));
    byte[] etcds = "{\"id\":1,\"peerURLs\":null,\"later\":{\"a\":[]}}\n".getBytes(UTF_8);
    assertEquals(bare, MemberJson.decode(etcds));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "null", "[]", "{id:1}", "{\"id\":1.5}", "{\"peerURLs\":[null]}", "{"})
  void anythingElseIsRefused(String json) {
    assertThrows(IllegalArgumentException.class, () -> MemberJson.decode(json.getBytes(UTF_8)));
    byte[] list = ("[" + json + ",]").getBytes(UTF_8);
    assertThrows(IllegalArgumentException.class, () -> MemberJson.decodeList(list));
  }
}
