package dev.etcdj.server.api.service.lock;

import dev.etcdj.core.pipeline.Access;
import dev.etcdj.core.pipeline.LearnerPolicy;
import dev.etcdj.core.pipeline.StreamCall;
import dev.etcdj.core.pipeline.StreamHandler;
import dev.etcdj.core.pipeline.StreamOperation;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.proto.v3electionpb.CampaignRequest;
import dev.etcdj.proto.v3electionpb.CampaignResponse;
import dev.etcdj.proto.v3electionpb.LeaderRequest;
import dev.etcdj.proto.v3electionpb.LeaderResponse;
import dev.etcdj.proto.v3electionpb.ProclaimRequest;
import dev.etcdj.proto.v3electionpb.ProclaimResponse;
import dev.etcdj.proto.v3electionpb.ResignRequest;
import dev.etcdj.proto.v3electionpb.ResignResponse;
import dev.etcdj.server.admission.RequestClass;
import dev.etcdj.server.api.concurrency.LeaderElections;
import dev.etcdj.server.api.concurrency.Pending;

/// `v3electionpb.Election`.
public final class ElectionOperations {
  private ElectionOperations() {}

  public static final class Campaign extends ComposedOperation<CampaignRequest, CampaignResponse> {
    public Campaign(InProcessClient.Api api) {
      super("v3electionpb.Election/Campaign", CampaignRequest.getDefaultInstance(), api);
    }

    @Override
    Pending<CampaignResponse> compose(InProcessClient client, CampaignRequest request) {
      return LeaderElections.campaign(client, request);
    }
  }

  public static final class Proclaim extends ComposedOperation<ProclaimRequest, ProclaimResponse> {
    public Proclaim(InProcessClient.Api api) {
      super("v3electionpb.Election/Proclaim", ProclaimRequest.getDefaultInstance(), api);
    }

    @Override
    Pending<ProclaimResponse> compose(InProcessClient client, ProclaimRequest request) {
      return soon(LeaderElections.proclaim(client, request));
    }
  }

  public static final class Leader extends ComposedOperation<LeaderRequest, LeaderResponse> {
    public Leader(InProcessClient.Api api) {
      super("v3electionpb.Election/Leader", LeaderRequest.getDefaultInstance(), api);
    }

    @Override
    Pending<LeaderResponse> compose(InProcessClient client, LeaderRequest request) {
      return soon(LeaderElections.leader(client, request));
    }
  }

  public static final class Resign extends ComposedOperation<ResignRequest, ResignResponse> {
    public Resign(InProcessClient.Api api) {
      super("v3electionpb.Election/Resign", ResignRequest.getDefaultInstance(), api);
    }

    @Override
    Pending<ResignResponse> compose(InProcessClient client, ResignRequest request) {
      return soon(LeaderElections.resign(client, request));
    }
  }

  public static final class Observe extends StreamOperation<LeaderRequest> {
    private final InProcessClient.Api api;

    public Observe(InProcessClient.Api api) {
      super(
          "v3electionpb.Election/Observe",
          LeaderRequest.getDefaultInstance(),
          LearnerPolicy.REFUSED,
          true);
      this.api = api;
    }

    /// The calls that it makes have theirs.
    @Override
    public Permission permission(LeaderRequest request) {
      return Permission.NOTHING;
    }

    @Override
    protected StreamHandler<LeaderRequest> open(StreamCall call, Access access) {
      return new ObserveHandler(new InProcessClient(api, call, RequestClass.of(name())), call);
    }
  }
}
