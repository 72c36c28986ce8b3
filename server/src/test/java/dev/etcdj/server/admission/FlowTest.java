package dev.etcdj.server.admission;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

/// Guarantee: every request has a flow of a bounded size.
final class FlowTest {
  private static String prefix(String key) {
    return Flow.of("", copyFromUtf8(key)).prefix().toStringUtf8();
  }

  @Test
  void thePrefixIsTheFirstSegmentsWithoutTheName() {
    assertEquals("/registry/pods/default/", prefix("/registry/pods/default/web-0"));
    assertEquals("/registry/pods/", prefix("/registry/pods/"));
    assertEquals("/a/b/c/d/", prefix("/a/b/c/d/e/f"));
    assertEquals("a/", prefix("a/b"));
    assertEquals("", prefix("/name"));
    assertEquals("", prefix("compact_rev_key"));
    assertEquals("", prefix(""));
    assertEquals("/a/", prefix("/a/" + "x".repeat(Flow.MAX_PREFIX_BYTES) + "/name"));
  }
}
