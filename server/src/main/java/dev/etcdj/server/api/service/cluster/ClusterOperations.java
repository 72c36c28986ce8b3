package dev.etcdj.server.api.service.cluster;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.pipeline.LearnerPolicy;
import dev.etcdj.core.pipeline.UnaryCall;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.wire.ResponseHeaders;
import dev.etcdj.proto.etcdserverpb.Member;
import dev.etcdj.proto.etcdserverpb.MemberAddRequest;
import dev.etcdj.proto.etcdserverpb.MemberAddResponse;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.etcdserverpb.MemberListResponse;
import dev.etcdj.proto.etcdserverpb.MemberPromoteRequest;
import dev.etcdj.proto.etcdserverpb.MemberPromoteResponse;
import dev.etcdj.proto.etcdserverpb.MemberRemoveRequest;
import dev.etcdj.proto.etcdserverpb.MemberRemoveResponse;
import dev.etcdj.proto.etcdserverpb.MemberUpdateRequest;
import dev.etcdj.proto.etcdserverpb.MemberUpdateResponse;
import dev.etcdj.proto.etcdserverpb.ResponseHeader;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.cluster.reconfig.MemberChanges;
import dev.etcdj.server.config.Urls;
import java.util.List;

/// `etcdserverpb.Cluster`.
public final class ClusterOperations {
  private ClusterOperations() {}

  /// CLUS-50..52.
  public static final class MemberList extends UnaryOperation<MemberListRequest> {
    private final Membership membership;
    private final ResponseHeaders headers;

    public MemberList(Membership membership, ResponseHeaders headers) {
      super(
          "etcdserverpb.Cluster/MemberList",
          MemberListRequest.getDefaultInstance(),
          LearnerPolicy.REFUSED);
      this.membership = membership;
      this.headers = headers;
    }

    @Override
    public Permission permission(MemberListRequest request) {
      return Permission.ANY_USER;
    }

    @Override
    public Route route(MemberListRequest request) {
      return request.getLinearizable() ? Route.READ_LINEARIZABLE : Route.READ_SERIALIZABLE;
    }

    @Override
    protected void read(UnaryCall<MemberListRequest> call) {
      call.replyWhenReserved(
          () ->
              MemberListResponse.newBuilder()
                  .setHeader(headers.message(0))
                  .addAllMembers(messages(membership.members()))
                  .build());
    }
  }

  /// A change of the members. Is answered with all of them as they are after it (CLUS-64).
  private abstract static class Change<Q extends MessageLite> extends UnaryOperation<Q> {
    private final MemberChanges changes;
    private final ResponseHeaders headers;

    Change(MemberChanges changes, ResponseHeaders headers, String method, Q example) {
      super("etcdserverpb.Cluster/" + method, example, LearnerPolicy.REFUSED);
      this.changes = changes;
      this.headers = headers;
    }

    final MemberChanges changes() {
      return changes;
    }

    abstract MessageLite response(Q request, ResponseHeader header, List<Member> members);

    /// CLUS-60.
    @Override
    public final Permission permission(Q request) {
      return Permission.ROOT;
    }

    @Override
    public final Route route(Q request) {
      return Route.PROPOSE;
    }

    @Override
    protected final void onApplied(UnaryCall<Q> call, ApplyResult result) {
      if (!(result instanceof ApplyResult.Members(var members))) {
        throw new IllegalStateException(name() + " came to " + result);
      }
      call.reply(response(call.request(), headers.message(0), messages(members)));
    }
  }

  /// CLUS-75..79.
  public static final class MemberAdd extends Change<MemberAddRequest> {
    public MemberAdd(MemberChanges changes, ResponseHeaders headers) {
      super(changes, headers, "MemberAdd", MemberAddRequest.getDefaultInstance());
    }

    @Override
    public void validate(MemberAddRequest request) {
      var _ = urls(request.getPeerURLsList());
    }

    @Override
    protected void propose(Proposer proposer, UnaryCall<MemberAddRequest> call, AuthInfo who) {
      MemberAddRequest request = call.request();
      call.trackProposal(
          changes().add(urls(request.getPeerURLsList()), request.getIsLearner(), call));
    }

    @Override
    MemberAddResponse response(
        MemberAddRequest request, ResponseHeader header, List<Member> members) {
      // No two members share a URL.
      List<String> urls = urls(request.getPeerURLsList());
      Member.Builder added = Member.newBuilder().addAllPeerURLs(urls);
      members.stream()
          .filter(member -> member.getPeerURLsList().equals(urls))
          .findFirst()
          .ifPresent(member -> added.setID(member.getID()).setIsLearner(member.getIsLearner()));
      return MemberAddResponse.newBuilder()
          .setHeader(header)
          .setMember(added)
          .addAllMembers(members)
          .build();
    }
  }

  /// CLUS-82..85.
  public static final class MemberRemove extends Change<MemberRemoveRequest> {
    public MemberRemove(MemberChanges changes, ResponseHeaders headers) {
      super(changes, headers, "MemberRemove", MemberRemoveRequest.getDefaultInstance());
    }

    @Override
    protected void propose(Proposer proposer, UnaryCall<MemberRemoveRequest> call, AuthInfo who) {
      changes().remove(call.request().getID(), call.whileOpen(call::onProposalResult)::accept);
    }

    @Override
    MemberRemoveResponse response(
        MemberRemoveRequest request, ResponseHeader header, List<Member> members) {
      return MemberRemoveResponse.newBuilder().setHeader(header).addAllMembers(members).build();
    }
  }

  /// CLUS-95, CLUS-96.
  public static final class MemberUpdate extends Change<MemberUpdateRequest> {
    public MemberUpdate(MemberChanges changes, ResponseHeaders headers) {
      super(changes, headers, "MemberUpdate", MemberUpdateRequest.getDefaultInstance());
    }

    @Override
    public void validate(MemberUpdateRequest request) {
      var _ = urls(request.getPeerURLsList());
    }

    @Override
    protected void propose(Proposer proposer, UnaryCall<MemberUpdateRequest> call, AuthInfo who) {
      MemberUpdateRequest request = call.request();
      call.trackProposal(changes().update(request.getID(), urls(request.getPeerURLsList()), call));
    }

    @Override
    MemberUpdateResponse response(
        MemberUpdateRequest request, ResponseHeader header, List<Member> members) {
      return MemberUpdateResponse.newBuilder().setHeader(header).addAllMembers(members).build();
    }
  }

  /// CLUS-100..103.
  public static final class MemberPromote extends Change<MemberPromoteRequest> {
    public MemberPromote(MemberChanges changes, ResponseHeaders headers) {
      super(changes, headers, "MemberPromote", MemberPromoteRequest.getDefaultInstance());
    }

    @Override
    protected void propose(Proposer proposer, UnaryCall<MemberPromoteRequest> call, AuthInfo who) {
      // The request to the leader may outlive the call, so it gets no token that was not verified.
      String token = who.user().isEmpty() ? null : call.caller().token();
      changes()
          .promote(call.request().getID(), token, call.whileOpen(call::onProposalResult)::accept);
    }

    @Override
    MemberPromoteResponse response(
        MemberPromoteRequest request, ResponseHeader header, List<Member> members) {
      return MemberPromoteResponse.newBuilder().setHeader(header).addAllMembers(members).build();
    }
  }

  /// The members as the API describes them.
  public static List<Member> messages(List<dev.etcdj.core.membership.Member> members) {
    return members.stream()
        .map(
            member ->
                Member.newBuilder()
                    .setID(member.id())
                    .setName(member.name())
                    .addAllPeerURLs(member.peerUrls())
                    .addAllClientURLs(member.clientUrls())
                    .setIsLearner(member.learner())
                    .build())
        .toList();
  }

  /// Peer URLs as the member records have them: sorted, at least one (CLUS-75).
  private static List<String> urls(List<String> texts) {
    try {
      if (texts.isEmpty()) {
        throw RpcError.MEMBER_BAD_URLS.exception();
      }
      return texts.stream().map(text -> Urls.parse(text.strip()).toString()).sorted().toList();
    } catch (IllegalArgumentException e) {
      throw RpcError.MEMBER_BAD_URLS.exception();
    }
  }
}
