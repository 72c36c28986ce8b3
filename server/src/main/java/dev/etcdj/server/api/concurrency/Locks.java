package dev.etcdj.server.api.concurrency;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.ResponseHeader;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.v3lockpb.LockRequest;
import dev.etcdj.proto.v3lockpb.LockResponse;
import dev.etcdj.proto.v3lockpb.UnlockRequest;
import dev.etcdj.proto.v3lockpb.UnlockResponse;
import java.util.concurrent.CompletableFuture;

/// Locks as keys, so that clients which make their locks themselves see the same ones.
public final class Locks {
  private Locks() {}

  /// Takes a lock when it is free; [Pending#cancel] gives the place in its queue up.
  public static Pending<LockResponse> lock(RecipeClient client, LockRequest request) {
    Contender contender =
        new Contender(
            client,
            Contest.of(request.getName()),
            request.getLease(),
            new EtcdException(RpcError.Code.UNKNOWN, "mutex: session is expired"));
    CompletableFuture<ResponseHeader> taken =
        contender
            .enter(ByteString.EMPTY)
            .thenCompose(
                entry ->
                    entry.owns()
                        ? CompletableFuture.completedFuture(entry.header())
                        : contender.awaitTurn());
    return Pending.of(
        contender,
        taken.thenApply(
            header -> LockResponse.newBuilder().setHeader(header).setKey(contender.key()).build()),
        true);
  }

  /// Deletes the key, whoever has it (CONC-20).
  public static CompletableFuture<UnlockResponse> unlock(
      RecipeClient client, UnlockRequest request) {
    return client
        .delete(DeleteRangeRequest.newBuilder().setKey(request.getKey()).build())
        .thenApply(deleted -> UnlockResponse.newBuilder().setHeader(deleted.getHeader()).build());
  }
}
