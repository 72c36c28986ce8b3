package dev.etcdj.server.api.concurrency;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.ResponseHeader;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.TxnResponse;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.v3electionpb.CampaignRequest;
import dev.etcdj.proto.v3electionpb.CampaignResponse;
import dev.etcdj.proto.v3electionpb.LeaderKey;
import dev.etcdj.proto.v3electionpb.LeaderRequest;
import dev.etcdj.proto.v3electionpb.LeaderResponse;
import dev.etcdj.proto.v3electionpb.ProclaimRequest;
import dev.etcdj.proto.v3electionpb.ProclaimResponse;
import dev.etcdj.proto.v3electionpb.ResignRequest;
import dev.etcdj.proto.v3electionpb.ResignResponse;
import java.util.concurrent.CompletableFuture;

/// LeaderElections as keys: the leader is who owns the contest, what it proclaims is the key's
/// value.
public final class LeaderElections {
  private LeaderElections() {}

  private static EtcdException notLeader() {
    return new EtcdException(RpcError.Code.UNKNOWN, "election: not leader");
  }

  private static EtcdException noLeaderGiven() {
    return new EtcdException(RpcError.Code.UNKNOWN, "\"leader\" field must be provided");
  }

  /// Stands for election, and is answered when it is won (CONC-25 to CONC-28).
  public static Pending<CampaignResponse> campaign(RecipeClient client, CampaignRequest request) {
    Contender contender =
        new Contender(client, Contest.of(request.getName()), request.getLease(), notLeader());
    CompletableFuture<CampaignResponse> won =
        contender
            .enter(request.getValue())
            .thenCompose(entry -> proclaimed(client, contender, request.getValue(), entry))
            .thenCompose(
                entry -> {
                  // Not the entry, whose earlier value would stay on the heap during the wait.
                  ResponseHeader header = entry.header();
                  return entry.owns()
                      ? CompletableFuture.completedFuture(header)
                      : contender.awaitTurn().thenApply(_ -> header);
                })
            .thenApply(header -> won(contender, request.getName(), header));
    return Pending.of(contender, won, false);
  }

  /// A candidate that was there already may have had another value.
  private static CompletableFuture<Contender.Entry> proclaimed(
      RecipeClient client, Contender contender, ByteString value, Contender.Entry entry) {
    KeyValue existing = entry.existing();
    if (existing == null || existing.getValue().equals(value)) {
      return CompletableFuture.completedFuture(entry);
    }
    return proclaim(client, contender.key(), contender.revision(), contender.lease(), value)
        .exceptionallyCompose(contender::leaveAndFail)
        .thenApply(_ -> entry);
  }

  private static CampaignResponse won(Contender contender, ByteString name, ResponseHeader header) {
    return CampaignResponse.newBuilder()
        .setHeader(header)
        .setLeader(
            LeaderKey.newBuilder()
                .setName(name)
                .setKey(contender.key())
                .setRev(contender.revision())
                .setLease(contender.lease()))
        .build();
  }

  /// Changes the value of a candidate, leader or not (CONC-30 to CONC-32).
  public static CompletableFuture<ProclaimResponse> proclaim(
      RecipeClient client, ProclaimRequest request) {
    if (!request.hasLeader()) {
      return CompletableFuture.failedFuture(noLeaderGiven());
    }
    LeaderKey leader = request.getLeader();
    return proclaim(client, leader.getKey(), leader.getRev(), leader.getLease(), request.getValue())
        .thenApply(header -> ProclaimResponse.newBuilder().setHeader(header).build());
  }

  private static CompletableFuture<ResponseHeader> proclaim(
      RecipeClient client, ByteString key, long revision, long lease, ByteString value) {
    TxnRequest request =
        Contest.ifCreatedAt(key, revision).addSuccess(Contest.put(key, value, lease)).build();
    return client
        .txn(request)
        .thenCompose(
            response ->
                response.getSucceeded()
                    ? CompletableFuture.completedFuture(response.getHeader())
                    : CompletableFuture.failedFuture(notLeader()));
  }

  /// Gives a candidacy up; one that is gone already is no error (CONC-35).
  public static CompletableFuture<ResignResponse> resign(
      RecipeClient client, ResignRequest request) {
    if (!request.hasLeader()) {
      return CompletableFuture.failedFuture(noLeaderGiven());
    }
    LeaderKey leader = request.getLeader();
    return client
        .txn(
            Contest.ifCreatedAt(leader.getKey(), leader.getRev())
                .addSuccess(Contest.delete(leader.getKey()))
                .build())
        .thenApply(response -> ResignResponse.newBuilder().setHeader(response.getHeader()).build());
  }

  /// Who leads now (CONC-40).
  public static CompletableFuture<LeaderResponse> leader(
      RecipeClient client, LeaderRequest request) {
    return read(client, Contest.of(request.getName()))
        .thenCompose(
            response ->
                response.hasKv()
                    ? CompletableFuture.completedFuture(response)
                    : CompletableFuture.failedFuture(
                        new EtcdException(RpcError.Code.UNKNOWN, "election: no leader")));
  }

  /// The leader, or an answer without one.
  static CompletableFuture<LeaderResponse> read(RecipeClient client, Contest contest) {
    return client
        .txn(TxnRequest.newBuilder().addSuccess(contest.first()).build())
        .thenApply(LeaderElections::leader);
  }

  private static LeaderResponse leader(TxnResponse response) {
    RangeResponse first = response.getResponses(0).getResponseRange();
    LeaderResponse.Builder leader = LeaderResponse.newBuilder().setHeader(response.getHeader());
    return first.getKvsCount() == 0 ? leader.build() : leader.setKv(first.getKvs(0)).build();
  }
}
