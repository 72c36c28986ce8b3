package dev.etcdj.server.api.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.server.integration.TestMember;
import dev.etcdj.testkit.RawHttp2;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a watch that its client ends counts as `Canceled`, as in etcd 3.7.1, so that alerts
/// on failed calls stay quiet.
@Timeout(60)
class HandledCodesTest {
  private static String handled(String code) {
    return "grpc_server_handled_total{grpc_code=\"%s\",grpc_method=\"Watch\",grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"}"
        .formatted(code);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aWatchThatItsClientEndsIsCancelled(boolean resetsTheStream) throws Exception {
    try (TestMember member = TestMember.alone()) {
      try (RawHttp2 client = new RawHttp2(member.server().clientAddresses().getFirst().getPort())) {
        client.call(1, "etcdserverpb.Watch/Watch");
        WatchRequest.Builder create = WatchRequest.newBuilder();
        create.getCreateRequestBuilder().setKey(ByteString.copyFromUtf8("k"));
        client.message(1, create.build().toByteArray(), false);
        client.flush();
        assertNotNull(client.await(RawHttp2.DATA));
        if (resetsTheStream) {
          client.write(RawHttp2.RST_STREAM, 0, 1, new byte[] {0, 0, 0, 8});
          client.flush();
        }
      }
      TestMember.await(
          () -> member.metric(handled("Canceled")) + member.metric(handled("Unavailable")) > 0);
      assertEquals(1, member.metric(handled("Canceled")));
    }
  }
}
