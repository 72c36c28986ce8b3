package dev.etcdj.server.observability.tracing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.server.embed.EtcdServer;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.Span;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: each call is a span of its caller's trace, as etcd's are, with the stages of a write
/// below it. Method: a real member, and a collector that takes what comes. Source of names and
/// attributes: what etcd 3.7.1 sends.
@Timeout(60)
class RequestTracingTest {
  private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
  private static final String CALLER = "b7ad6b7169203331";

  @Test
  void callsContinueTheTracesOfTheirClients() throws Exception {
    try (SpanReceiver collector = new SpanReceiver(0)) {
      try (EtcdServer server =
          EtcdServer.builder()
              .settings(
                  all ->
                      all.tracing(
                          traces ->
                              traces.enabled(true).address(collector.address()).instanceId("one")))
              .start()) {
        int port = server.clientAddresses().getFirst().getPort();
        ManagedChannel channel =
            NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
        KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
        ByteString key = ByteString.copyFromUtf8("a");
        PutRequest put = PutRequest.newBuilder().setKey(key).build();
        var _ = as(kv, "01").put(put);
        // Its client does not want it traced; and of those who say nothing none is.
        var _ = as(kv, "00").put(put);
        var _ = kv.range(RangeRequest.newBuilder().setKey(key).build());
        channel.shutdownNow();
      }
      // The end of the member sends the last ones.
      Map<String, Span> spans = new HashMap<>();
      for (ExportTraceServiceRequest each = collector.received.poll();
          each != null;
          each = collector.received.poll()) {
        var member = attributes(each.getResourceSpans(0).getResource().getAttributesList());
        assertEquals("etcd", member.get("service.name"));
        assertEquals("one", member.get("service.instance.id"));
        for (Span span : each.getResourceSpans(0).getScopeSpans(0).getSpansList()) {
          assertEquals(null, spans.put(span.getName(), span), span.getName());
        }
      }
      assertEquals(5, spans.size(), spans.keySet().toString());
      Span call = spans.get("etcdserverpb.KV/Put");
      assertEquals(TRACE, hex(call.getTraceId()));
      assertEquals(CALLER, hex(call.getParentSpanId()));
      assertEquals(Span.SpanKind.SPAN_KIND_SERVER, call.getKind());
      Map<String, String> said = attributes(call.getAttributesList());
      assertEquals("etcdserverpb.KV/Put", said.get("rpc.method"));
      assertEquals("grpc", said.get("rpc.system.name"));
      assertEquals("OK", said.get("rpc.response.status_code"));
      assertEquals("127.0.0.1", said.get("server.address"));
      List<Long> times = new ArrayList<>();
      for (String stage : List.of("queue", "fsync", "quorum", "apply")) {
        Span span = spans.get(stage);
        assertEquals(call.getSpanId(), span.getParentSpanId());
        times.add(span.getStartTimeUnixNano());
        times.add(span.getEndTimeUnixNano());
      }
      assertEquals(times.stream().sorted().toList(), times);
      long slack = TimeUnit.MILLISECONDS.toNanos(100);
      assertTrue(times.getFirst() > call.getStartTimeUnixNano() - slack);
      assertTrue(times.getLast() < call.getEndTimeUnixNano() + slack);
    }
  }

  private static KVGrpc.KVBlockingStub as(KVGrpc.KVBlockingStub kv, String flags) {
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER),
        "00-" + TRACE + "-" + CALLER + "-" + flags);
    return kv.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static String hex(ByteString id) {
    return HexFormat.of().formatHex(id.toByteArray());
  }

  private static Map<String, String> attributes(List<KeyValue> list) {
    Map<String, String> all = new TreeMap<>();
    list.forEach(each -> all.put(each.getKey(), each.getValue().getStringValue()));
    return all;
  }
}
