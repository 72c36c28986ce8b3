package dev.etcdj.core.service.kv;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.proto.etcdserverpb.Compare;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import org.junit.jupiter.api.Test;

/// Guarantee: the key of a transaction is that of its first write, read or comparison.
final class TxnKeyTest {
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
