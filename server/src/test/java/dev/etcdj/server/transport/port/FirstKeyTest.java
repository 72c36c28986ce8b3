package dev.etcdj.server.transport.port;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.etcdj.proto.etcdserverpb.Compare;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: the start of a long write shows its key, and a shorter start shows none.
class FirstKeyTest {
  @Test
  void putsAndTransactionsShowTheirKey() {
    ByteString key = ByteString.copyFromUtf8("/registry/pods/default/web");
    var put = PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFrom(new byte[100_000]));
    var txn = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put));
    var unchanged = Compare.newBuilder().setTarget(Compare.CompareTarget.MOD).setKey(key);
    for (Message request : List.of(put.build(), txn.build(), txn.addCompare(unchanged).build())) {
      byte[] bytes = request.toByteArray();
      assertEquals(key, FirstKey.of(ByteBuffer.wrap(bytes, 0, 100)));
      for (int length = 0; length < key.size(); length++) {
        assertEquals(ByteString.EMPTY, FirstKey.of(ByteBuffer.wrap(bytes, 0, length)));
      }
    }
  }
}
