package dev.etcdj.server.cluster.join;

import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.server.durable.snapshot.SnapshotTaker;
import dev.etcdj.server.durable.snapshot.StoreSnapshot;
import dev.etcdj.server.transport.http.HttpCall;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.peer.PeerClient;
import dev.etcdj.server.transport.peer.PeerServer;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/// Tells a member that replaces its data this member's term, and writes a copy of the store for it
/// ([StoreMessages]). Thread-safe.
///
/// @param client reaches the other members
/// @param folder holds each copy until it is sent
public record StoreRoute(
    RaftHandle raft,
    Proposer proposer,
    ReplicatedState state,
    SnapshotTaker snapshots,
    Path folder,
    PeerClient client,
    Audit audit) {
  private static final String NO_RECEIVER =
      "it cannot reach the caller at the peer URL of any member (correct that URL with `member update`; a removed member must be added again, with an empty data directory)";

  /// Writes a line of the audit log. Must not block.
  @FunctionalInterface
  public interface Audit {
    /// @param bytes the size of the copy; empty if the request was denied
    void peerRequest(String address, String path, OptionalLong bytes);
  }

  public void addTo(PeerServer server) {
    server.addHandler(
        "POST", StoreMessages.PATH, call -> CompletableFuture.completedFuture(term(call)));
    server.addHandler("POST", StoreMessages.SEND_PATH, this::send);
  }

  private HttpReply term(HttpCall call) {
    ByteBuffer request = ByteBuffer.wrap(call.body());
    if (request.remaining() != 2 * Long.BYTES || request.getLong() != StoreMessages.TERM) {
      // Release 0.6 asks on this path for a copy in the response.
      return deny(
          call, "it sends its store only to etcd-j 0.7 or later; refetch with that release");
    }
    return request.getLong() == state.membership().clusterId()
        ? reply(raft.view().term())
        : deny(call, "cluster ID mismatch");
  }

  private CompletableFuture<HttpReply> send(HttpCall call) {
    ByteBuffer request = ByteBuffer.wrap(call.body());
    if (request.remaining() != 2 * Long.BYTES
        || request.getLong() != state.membership().clusterId()) {
      return CompletableFuture.completedFuture(deny(call, "cluster ID mismatch"));
    }
    if (state.membership().isReplica()) {
      // No CORRUPT alarm would show that its data differs.
      return CompletableFuture.completedFuture(refusal("it is a replica"));
    }
    List<Member> others =
        state.membership().members().stream()
            .filter(member -> member.id() != state.membership().self())
            .toList();
    return StoreSender.find(client, others, request.getLong())
        .thenCompose(
            sender ->
                sender.isEmpty()
                    ? CompletableFuture.completedFuture(deny(call, NO_RECEIVER))
                    : copyWhenCurrent(call, sender.get()));
  }

  /// Proposes a request without effect first. Once it is applied, this member has applied all
  /// earlier entries, including any CORRUPT alarm for itself and any removal of the receiver.
  private CompletableFuture<HttpReply> copyWhenCurrent(HttpCall call, StoreSender sender) {
    CompletableFuture<HttpReply> reply = new CompletableFuture<>();
    var _ =
        proposer.propose(
            InternalRaftRequest.ALARM_FIELD_NUMBER,
            AlarmRequest.getDefaultInstance(),
            result -> {
              if (result instanceof ApplyResult.Refused(var why)) {
                reply.complete(refusal(why.text()));
              } else if (state.alarms().isActive(state.membership().self(), AlarmType.CORRUPT)) {
                reply.complete(refusal("it is corrupt itself"));
              } else if (state.membership().members().stream()
                  .noneMatch(member -> member.id() == sender.receiver().id())) {
                reply.complete(deny(call, NO_RECEIVER));
              } else {
                copy(call, sender, reply);
              }
            });
    return reply;
  }

  private void copy(HttpCall call, StoreSender sender, CompletableFuture<HttpReply> reply) {
    var _ =
        snapshots
            .take()
            .thenAcceptAsync(
                taken -> {
                  StoreSnapshot copy = StoreSnapshot.writeForPeer(folder, taken, state.backend());
                  record(call, OptionalLong.of(copy.bytes()));
                  reply.complete(
                      reply(
                          copy.bytes(),
                          state.membership().clusterId(),
                          copy.metadata().index(),
                          copy.metadata().term()));
                  sender.send(copy);
                },
                task -> Thread.ofPlatform().daemon().name("store-for-peer").start(task))
            .exceptionally(
                failure -> {
                  reply.complete(refusal(String.valueOf(failure)));
                  return null;
                });
  }

  private HttpReply deny(HttpCall call, String why) {
    record(call, OptionalLong.empty());
    return refusal(why);
  }

  private void record(HttpCall call, OptionalLong bytes) {
    String address =
        call.remote() instanceof InetSocketAddress tcp ? NetUtil.toSocketAddressString(tcp) : "@";
    audit.peerRequest(address, StoreMessages.PATH, bytes);
  }

  private static HttpReply refusal(String why) {
    return HttpReply.error(409, why);
  }

  private static HttpReply reply(long... numbers) {
    return HttpReply.of(200, StoreMessages.CONTENT_TYPE, StoreMessages.numbers(numbers));
  }
}
