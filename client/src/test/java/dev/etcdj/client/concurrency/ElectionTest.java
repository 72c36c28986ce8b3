package dev.etcdj.client.concurrency;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.FaultyServer;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantResponse;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.ResponseOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.TxnResponse;
import dev.etcdj.proto.mvccpb.KeyValue;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: whoever campaigns again, because the answer to the first attempt was lost, announces
/// what he says now (CONC-25).
/// Method: a server that has the key already, with the value of the first attempt.
@Timeout(30)
class ElectionTest {
  private static final ByteString OLD = ByteString.copyFromUtf8("first attempt");
  private static final ByteString NEW = ByteString.copyFromUtf8("second attempt");

  private static final class Leases extends LeaseGrpc.LeaseImplBase {
    @Override
    public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> to) {
      to.onNext(LeaseGrantResponse.newBuilder().setID(7).setTTL(60).build());
      to.onCompleted();
    }
  }

  /// Answers that the key is there to who would create it, and lets everything else succeed.
  private static final class Keys extends KVGrpc.KVImplBase {
    final BlockingQueue<TxnRequest> requests = new LinkedBlockingQueue<>();

    @Override
    public void txn(TxnRequest request, StreamObserver<TxnResponse> to) {
      requests.add(request);
      TxnResponse.Builder response = TxnResponse.newBuilder();
      if (request.getFailureCount() == 0) {
        response.setSucceeded(true);
      } else {
        KeyValue there = KeyValue.newBuilder().setValue(OLD).setCreateRevision(5).build();
        ResponseOp range =
            ResponseOp.newBuilder()
                .setResponseRange(RangeResponse.newBuilder().addKvs(there))
                .build();
        response.addResponses(range).addResponses(range);
      }
      to.onNext(response.build());
      to.onCompleted();
    }
  }

  @Test
  void campaigningAgainAnnouncesTheNewValue() throws Exception {
    Keys keys = new Keys();
    try (FaultyServer server = FaultyServer.start(0, new Leases(), keys);
        Client client = Client.open(ClientConfig.to(server.endpoint()))) {
      LeaseSession session = client.session(60).get(20, TimeUnit.SECONDS);
      Ownership own = new Election(session, "e").campaign(NEW).get(20, TimeUnit.SECONDS);
      assertEquals(5, own.createRevision());
      keys.requests.take();
      assertEquals(NEW, keys.requests.take().getSuccess(0).getRequestPut().getValue());
    }
  }
}
