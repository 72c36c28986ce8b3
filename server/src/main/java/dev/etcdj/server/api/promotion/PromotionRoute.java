package dev.etcdj.server.api.promotion;

import dev.etcdj.core.json.Json;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.pipeline.CallExecutor;
import dev.etcdj.core.pipeline.CallOrigin;
import dev.etcdj.core.pipeline.Caller;
import dev.etcdj.core.pipeline.UnaryLifecycle;
import dev.etcdj.core.pipeline.UnaryTransport;
import dev.etcdj.proto.etcdserverpb.MemberPromoteRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.api.eventloop.CallLoop;
import dev.etcdj.server.api.service.Services;
import dev.etcdj.server.cluster.reconfig.PromotionForwarder;
import dev.etcdj.server.transport.http.HttpCall;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.peer.PeerIdentity;
import dev.etcdj.server.transport.peer.PeerServer;
import io.netty.handler.codec.http.HttpHeaderNames;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Handles the promotions that other members forward to the leader (CLUS-100). Each goes through
/// the pipeline like a client's call, with the token of the original request.
public record PromotionRoute(Services services, Membership membership) {
  public void addTo(PeerServer server) {
    server.addHandler("POST", PromotionForwarder.PATH, this::promote);
  }

  private CompletableFuture<HttpReply> promote(HttpCall http) {
    CompletableFuture<HttpReply> reply = new CompletableFuture<>();
    String id = http.path().substring(PromotionForwarder.PATH.length());
    try {
      MemberPromoteRequest request =
          MemberPromoteRequest.newBuilder().setID(Long.parseUnsignedLong(id)).build();
      new Promotion(http, reply).start(request);
    } catch (NumberFormatException e) {
      reply.complete(HttpReply.error(404, "member " + id + " not found in cluster"));
    }
    return reply.thenApply(
        answer -> answer.with(PeerIdentity.CLUSTER_ID, MemberIds.hex(membership.clusterId())));
  }

  private final class Promotion implements UnaryTransport {
    private final UnaryLifecycle<MemberPromoteRequest> call;
    private final CompletableFuture<HttpReply> reply;

    Promotion(HttpCall http, CompletableFuture<HttpReply> reply) {
      Origin origin =
          new Origin(http, CallLoop.current(() -> end(HttpReply.error(500, "internal error"))));
      this.call = new UnaryLifecycle<>(services.pipeline(), services.memberPromote(), origin, this);
      this.reply = reply;
    }

    void start(MemberPromoteRequest request) {
      if (call.admit()) {
        call.onRequest(request, null);
      }
    }

    @Override
    public void sendResponse(WireMessage response) {
      end(PeerServer.members(membership.members()));
    }

    @Override
    public void sendError(EtcdException error) {
      end(refusal(error.text()));
    }

    private void end(HttpReply response) {
      call.close();
      reply.complete(response);
    }
  }

  /// The forwarding member retries while the status is 500.
  private static HttpReply refusal(String why) {
    if (why.equals(RpcError.MEMBER_NOT_FOUND.text())) {
      return HttpReply.error(404, PromotionForwarder.NOT_FOUND);
    }
    if (why.equals(RpcError.MEMBER_NOT_LEARNER.text())) {
      return HttpReply.error(412, PromotionForwarder.NOT_LEARNER);
    }
    return why.equals(RpcError.LEARNER_NOT_READY.text())
        ? HttpReply.error(412, why)
        : HttpReply.json(500, Json.forHttp(Map.of("message", "Internal Server Error")));
  }

  private record Origin(HttpCall http, CallExecutor loop) implements CallOrigin {
    @Override
    public Caller caller() {
      return new Caller(http.header(HttpHeaderNames.AUTHORIZATION.toString()), null, http.remote());
    }

    @Override
    public boolean requiresLeader() {
      return false;
    }

    @Override
    public byte @Nullable [] clientApiVersion() {
      return null;
    }

    @Override
    public Object connection() {
      return http.remote();
    }
  }
}
