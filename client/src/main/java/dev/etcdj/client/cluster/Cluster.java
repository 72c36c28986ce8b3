package dev.etcdj.client.cluster;

import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.client.transport.Calls;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.client.transport.Retry;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.Member;
import dev.etcdj.proto.etcdserverpb.MemberAddRequest;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.etcdserverpb.MemberPromoteRequest;
import dev.etcdj.proto.etcdserverpb.MemberRemoveRequest;
import dev.etcdj.proto.etcdserverpb.MemberUpdateRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Who belongs to the cluster.
///
/// ```java
/// long learner = client.cluster().add(List.of("http://10.0.0.4:2380"), true).join().member().id();
/// ```
///
/// Thread: safe.
public final class Cluster {
  private final Calls calls;

  /// Over `calls`; see `Client.cluster`.
  public Cluster(Calls calls) {
    this.calls = calls;
  }

  /// The same API with other settings.
  public Cluster with(CallSettings settings) {
    return new Cluster(calls.with(settings));
  }

  /// Lists the members.
  ///
  /// @param serializable whether what the asked member knows will do
  public CompletableFuture<MemberListResponse> members(boolean serializable) {
    return calls.unary(
        ClusterGrpc.getMemberListMethod(),
        MemberListRequest.newBuilder().setLinearizable(!serializable).build(),
        Retry.READ,
        wire -> members(wire.getHeader(), wire.getMembersList()));
  }

  /// Adds a member, which is then to be started.
  ///
  /// @param learner whether it gets the log without a vote, until it is promoted
  public CompletableFuture<MemberAddResponse> add(List<String> peerUrls, boolean learner) {
    return calls.unary(
        ClusterGrpc.getMemberAddMethod(),
        MemberAddRequest.newBuilder().addAllPeerURLs(peerUrls).setIsLearner(learner).build(),
        Retry.WRITE,
        wire ->
            new MemberAddResponse(
                ResponseHeader.of(wire.getHeader()),
                ClusterMember.of(wire.getMember()),
                wire.getMembersList().stream().map(ClusterMember::of).toList()));
  }

  /// Removes a member; its id never comes back.
  ///
  /// @return the members that are left
  public CompletableFuture<MemberListResponse> remove(long id) {
    return calls.unary(
        ClusterGrpc.getMemberRemoveMethod(),
        MemberRemoveRequest.newBuilder().setID(id).build(),
        Retry.WRITE,
        wire -> members(wire.getHeader(), wire.getMembersList()));
  }

  /// Changes where the others find a member.
  public CompletableFuture<MemberListResponse> update(long id, List<String> peerUrls) {
    return calls.unary(
        ClusterGrpc.getMemberUpdateMethod(),
        MemberUpdateRequest.newBuilder().setID(id).addAllPeerURLs(peerUrls).build(),
        Retry.WRITE,
        wire -> members(wire.getHeader(), wire.getMembersList()));
  }

  /// Gives a learner its vote. Refused while it is far behind.
  public CompletableFuture<MemberListResponse> promote(long id) {
    return calls.unary(
        ClusterGrpc.getMemberPromoteMethod(),
        MemberPromoteRequest.newBuilder().setID(id).build(),
        Retry.WRITE,
        wire -> members(wire.getHeader(), wire.getMembersList()));
  }

  private static MemberListResponse members(
      dev.etcdj.proto.etcdserverpb.ResponseHeader header, List<Member> members) {
    return new MemberListResponse(
        ResponseHeader.of(header), members.stream().map(ClusterMember::of).toList());
  }
}
