package dev.etcdj.server.admission;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.proto.etcdserverpb.Compare;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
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

  @Test
  void aTransactionBelongsToItsFirstWrite() {
    var txn = TxnRequest.newBuilder();
    assertEquals("", TxnKey.of(txn.build()).toStringUtf8());
    txn.addCompare(Compare.newBuilder().setKey(copyFromUtf8("compared")));
    assertEquals("compared", TxnKey.of(txn.build()).toStringUtf8());
    txn.addSuccess(
        RequestOp.newBuilder()
            .setRequestRange(RangeRequest.newBuilder().setKey(copyFromUtf8("read"))));
    assertEquals("read", TxnKey.of(txn.build()).toStringUtf8());
    var put =
        RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(copyFromUtf8("put")));
    txn.addFailure(RequestOp.newBuilder().setRequestTxn(TxnRequest.newBuilder().addSuccess(put)));
    assertEquals("put", TxnKey.of(txn.build()).toStringUtf8());
  }
}
