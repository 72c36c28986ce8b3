package dev.etcdj.client.cluster;

import dev.etcdj.client.internal.Calls;
import dev.etcdj.client.internal.Retry;
import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.Member;
import dev.etcdj.proto.etcdserverpb.MemberAddRequest;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.etcdserverpb.MemberPromoteRequest;
import dev.etcdj.proto.etcdserverpb.MemberRemoveRequest;
import dev.etcdj.proto.etcdserverpb.MemberUpdateRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Lists and changes the members of the cluster.
///
/// ```java
/// long learner = client.cluster().add(List.of("http://10.0.0.4:2380"), true).join().member().id();
/// ```
///
/// Thread: safe.
public final class Cluster {
  private final Calls calls;

  /// Creates the API for `Client.cluster`.
  ///
  /// @hidden
  public Cluster(Calls calls) {
    this.calls = calls;
  }

  /// Returns a view of this API with other settings.
  public Cluster with(CallSettings settings) {
    return new Cluster(calls.with(settings));
  }

  /// Lists the members.
  ///
  /// @param serializable whether the member may respond from its local view, which can be stale
  public CompletableFuture<MemberListResponse> members(boolean serializable) {
    return (serializable ? calls : calls.needingLeader())
        .unary(
            ClusterGrpc.getMemberListMethod(),
            MemberListRequest.newBuilder().setLinearizable(!serializable).build(),
            Retry.READ,
            wire -> members(wire.getHeader(), wire.getMembersList()));
  }

  /// Adds a member. Start its process afterwards.
  ///
  /// @param learner whether to add it as a learner, which does not vote until it is promoted
  public CompletableFuture<MemberAddResponse> add(List<String> peerUrls, boolean learner) {
    return calls
        .needingLeader()
        .unary(
            ClusterGrpc.getMemberAddMethod(),
            MemberAddRequest.newBuilder().addAllPeerURLs(peerUrls).setIsLearner(learner).build(),
            wire ->
                new MemberAddResponse(
                    ResponseHeader.of(wire.getHeader()),
                    ClusterMember.of(wire.getMember()),
                    wire.getMembersList().stream().map(ClusterMember::of).toList()));
  }

  /// Removes a member. Its ID cannot be used again.
  ///
  /// @return the remaining members
  public CompletableFuture<MemberListResponse> remove(long id) {
    return calls
        .needingLeader()
        .unary(
            ClusterGrpc.getMemberRemoveMethod(),
            MemberRemoveRequest.newBuilder().setID(id).build(),
            wire -> members(wire.getHeader(), wire.getMembersList()));
  }

  /// Changes a member's peer URLs.
  public CompletableFuture<MemberListResponse> update(long id, List<String> peerUrls) {
    return calls
        .needingLeader()
        .unary(
            ClusterGrpc.getMemberUpdateMethod(),
            MemberUpdateRequest.newBuilder().setID(id).addAllPeerURLs(peerUrls).build(),
            wire -> members(wire.getHeader(), wire.getMembersList()));
  }

  /// Promotes a learner to a voter. The call fails until the learner has caught up.
  public CompletableFuture<MemberListResponse> promote(long id) {
    return calls
        .needingLeader()
        .unary(
            ClusterGrpc.getMemberPromoteMethod(),
            MemberPromoteRequest.newBuilder().setID(id).build(),
            wire -> members(wire.getHeader(), wire.getMembersList()));
  }

  private static MemberListResponse members(
      dev.etcdj.proto.etcdserverpb.ResponseHeader header, List<Member> members) {
    return new MemberListResponse(
        ResponseHeader.of(header), members.stream().map(ClusterMember::of).toList());
  }
}
