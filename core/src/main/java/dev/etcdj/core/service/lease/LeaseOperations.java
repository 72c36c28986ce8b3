package dev.etcdj.core.service.lease;

import com.google.common.base.Supplier;
import com.google.common.base.Suppliers;
import com.google.common.collect.ImmutableSortedSet;
import com.google.protobuf.ByteString;
import dev.etcdj.core.consensus.propose.RequestIds;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.lease.LeaseOutcome;
import dev.etcdj.core.lease.LeaseOutcome.Found;
import dev.etcdj.core.lease.LeaseOutcome.NotFound;
import dev.etcdj.core.lease.LeaseOutcome.Unavailable;
import dev.etcdj.core.lease.LeaseRenewals;
import dev.etcdj.core.lease.Lessor;
import dev.etcdj.core.pipeline.Access;
import dev.etcdj.core.pipeline.LearnerPolicy;
import dev.etcdj.core.pipeline.ProposedOperation;
import dev.etcdj.core.pipeline.ResponseMemory;
import dev.etcdj.core.pipeline.StreamCall;
import dev.etcdj.core.pipeline.StreamHandler;
import dev.etcdj.core.pipeline.StreamOperation;
import dev.etcdj.core.pipeline.UnaryCall;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.auth.LeaseKeys;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.core.statemachine.state.RequestCost;
import dev.etcdj.core.statemachine.wire.LeaseGrants;
import dev.etcdj.core.statemachine.wire.ResponseHeaders;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantResponse;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseLeasesRequest;
import dev.etcdj.proto.etcdserverpb.LeaseLeasesResponse;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeRequest;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeResponse;
import dev.etcdj.proto.etcdserverpb.LeaseStatus;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.etcdj.proto.etcdserverpb.ResponseHeader;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The RPCs of the service `etcdserverpb.Lease`.
public final class LeaseOperations {
  private LeaseOperations() {}

  private static ResponseHeader header(ReplicatedState state, ResponseHeaders headers) {
    return headers.message(state.kv().revision());
  }

  public static final class Grant
      extends ProposedOperation<LeaseGrantRequest, ApplyResult.Granted> {
    private final ReplicatedState state;
    private final ResponseHeaders headers;
    private final RequestIds ids;

    public Grant(ReplicatedState state, ResponseHeaders headers, RequestIds ids) {
      super(
          "etcdserverpb.Lease/LeaseGrant",
          LeaseGrantRequest.getDefaultInstance(),
          LearnerPolicy.REFUSED,
          InternalRaftRequest.LEASE_GRANT_FIELD_NUMBER,
          ApplyResult.Granted.class);
      this.state = state;
      this.headers = headers;
      this.ids = ids;
    }

    @Override
    public Permission permission(LeaseGrantRequest request) {
      return Permission.ANY_USER;
    }

    @Override
    public long quotaCost(LeaseGrantRequest request) {
      return RequestCost.LEASE_BYTES;
    }

    @Override
    protected LeaseGrantRequest body(UnaryCall<LeaseGrantRequest> call) {
      LeaseGrantRequest request = call.request();
      // If the client chose no lease ID, use a new request ID, which is unique in the cluster.
      // Clearing the top bit makes the ID positive (LEASE-11).
      long id = request.getID() != 0 ? request.getID() : ids.next() & Long.MAX_VALUE;
      return LeaseGrants.decide(id, request.getTTL(), state.leases().minTtlSeconds());
    }

    @Override
    protected void respond(UnaryCall<LeaseGrantRequest> call, ApplyResult.Granted result) {
      call.reply(
          LeaseGrantResponse.newBuilder()
              .setHeader(headers.message(result.revision()))
              .setID(result.id())
              .setTTL(result.ttlSeconds())
              .build());
    }
  }

  public static final class Revoke
      extends ProposedOperation<LeaseRevokeRequest, ApplyResult.Revoked> {
    private final ResponseHeaders headers;

    public Revoke(ResponseHeaders headers) {
      super(
          "etcdserverpb.Lease/LeaseRevoke",
          LeaseRevokeRequest.getDefaultInstance(),
          LearnerPolicy.REFUSED,
          InternalRaftRequest.LEASE_REVOKE_FIELD_NUMBER,
          ApplyResult.Revoked.class);
      this.headers = headers;
    }

    @Override
    public Permission permission(LeaseRevokeRequest request) {
      return new Permission.All(
          List.of(Permission.ANY_USER, new Permission.WriteLease(request.getID())));
    }

    /// Before the revoke is proposed, the caller only has to be authenticated. The apply loop
    /// checks the write permission for the keys that are attached to the lease.
    @Override
    public Permission upfrontPermission(LeaseRevokeRequest request) {
      return Permission.ANY_USER;
    }

    @Override
    protected void respond(UnaryCall<LeaseRevokeRequest> call, ApplyResult.Revoked result) {
      call.reply(
          LeaseRevokeResponse.newBuilder().setHeader(headers.message(result.revision())).build());
    }
  }

  /// The `LeaseTimeToLive` RPC. It queries the leader, because only the leader knows when a lease
  /// expires.
  public static final class TimeToLive extends UnaryOperation<LeaseTimeToLiveRequest> {
    /// An unknown lease gets a successful response with a TTL of -1 (LEASE-63).
    private static final Lessor.TimeToLive NOT_FOUND =
        new Lessor.TimeToLive(false, false, 0, -1, List.of());

    private final ReplicatedState state;
    private final ResponseHeaders headers;
    private final LeaseRenewals renewals;

    public TimeToLive(ReplicatedState state, ResponseHeaders headers, LeaseRenewals renewals) {
      super(
          "etcdserverpb.Lease/LeaseTimeToLive",
          LeaseTimeToLiveRequest.getDefaultInstance(),
          LearnerPolicy.REFUSED);
      this.state = state;
      this.headers = headers;
      this.renewals = renewals;
    }

    @Override
    public Permission permission(LeaseTimeToLiveRequest request) {
      return request.getKeys()
          ? new Permission.All(
              List.of(Permission.ANY_USER, new Permission.ReadLease(request.getID())))
          : Permission.ANY_USER;
    }

    @Override
    public Route route(LeaseTimeToLiveRequest request) {
      return Route.READ_SERIALIZABLE;
    }

    /// A follower also has the keys of the lease, so it can estimate the leader's response.
    @Override
    protected void read(UnaryCall<LeaseTimeToLiveRequest> call) {
      LeaseTimeToLiveRequest request = call.request();
      query(call, request.getKeys() ? state.leases().listingBytes(request.getID()) : 0);
    }

    private void query(UnaryCall<LeaseTimeToLiveRequest> call, long bytes) {
      ResponseMemory memory = call.responseMemory();
      if (!memory.reserve(bytes, () -> query(call, bytes))) {
        return;
      }
      AuthInfo principal = call.principal();
      LeaseTimeToLiveRequest request = call.request();
      memory.retain();
      Timers.Handle query =
          renewals.timeToLive(
              request.getID(),
              request.getKeys(),
              outcome ->
                  call.loop()
                      .execute(
                          () -> {
                            memory.release();
                            if (!call.hasEnded()) {
                              received(call, principal, outcome);
                            }
                          }));
      call.onClose(query::cancel);
    }

    private void received(
        UnaryCall<LeaseTimeToLiveRequest> call,
        AuthInfo principal,
        LeaseOutcome<Lessor.TimeToLive> outcome) {
      switch (outcome) {
        case Found(Lessor.TimeToLive lease) -> respond(call, principal, lease);
        case NotFound() -> respond(call, principal, NOT_FOUND);
        case Unavailable(RpcError error) -> call.fail(error.exception());
      }
    }

    /// Checks the caller's permission again, and then responds. The second check is needed because
    /// keys may have been attached to the lease, and users or roles may have changed, while the
    /// leader was queried (LEASE-60). An outdated auth revision is an error only if the request
    /// asks for the lease's keys.
    private void respond(
        UnaryCall<LeaseTimeToLiveRequest> call, AuthInfo principal, Lessor.TimeToLive found) {
      EtcdException refusal =
          state
              .auth()
              .current()
              .refusal(principal, permission(call.request()), new FoundKeys(found.keys()));
      if (refusal != null) {
        call.fail(refusal);
        return;
      }
      LeaseTimeToLiveResponse response =
          LeaseTimeToLiveResponse.newBuilder()
              .setHeader(header(state, headers))
              .setID(call.request().getID())
              .setTTL(found.remainingSeconds())
              .setGrantedTTL(found.ttlSeconds())
              .addAllKeys(found.keys())
              .build();
      // A follower that lags has reserved too little. It does not keep the keys while it waits.
      int bytes = response.getSerializedSize();
      long needed = LeaseStore.listingBytes(response.getKeysCount(), bytes);
      if (call.responseMemory().reserve(bytes, () -> query(call, needed))) {
        call.reply(response);
      }
    }
  }

  /// Makes the permission check use the keys that the response will contain. The keys that are
  /// currently attached to the lease may be different.
  private record FoundKeys(Supplier<NavigableSet<ByteString>> sorted) implements LeaseKeys {
    /// An etcd leader sends the keys in any order. Root needs no check, and so no sorting.
    FoundKeys(List<ByteString> found) {
      this(
          Suppliers.memoize(
              () ->
                  ImmutableSortedSet.copyOf(
                      ByteString.unsignedLexicographicalComparator(), found)));
    }

    @Override
    public @Nullable ByteString ceilingKey(long lease, ByteString from) {
      return Objects.requireNonNull(sorted.get()).ceiling(from);
    }

    @Override
    public List<Long> ids() {
      return List.of();
    }
  }

  public static final class Leases extends UnaryOperation<LeaseLeasesRequest> {
    /// What listing one lease takes: its boxed ID, its `LeaseStatus`, and its wire form.
    private static final long BYTES_PER_LEASE = 96;

    private final ReplicatedState state;
    private final ResponseHeaders headers;
    private final LeaseRenewals renewals;

    public Leases(ReplicatedState state, ResponseHeaders headers, LeaseRenewals renewals) {
      super(
          "etcdserverpb.Lease/LeaseLeases",
          LeaseLeasesRequest.getDefaultInstance(),
          LearnerPolicy.REFUSED);
      this.state = state;
      this.headers = headers;
      this.renewals = renewals;
    }

    @Override
    public Permission permission(LeaseLeasesRequest request) {
      return new Permission.All(List.of(Permission.ANY_USER, new Permission.ReadAllLeases()));
    }

    @Override
    public Route route(LeaseLeasesRequest request) {
      return Route.READ_SERIALIZABLE;
    }

    @Override
    protected void read(UnaryCall<LeaseLeasesRequest> call) {
      if (!call.responseMemory()
          .reserve(BYTES_PER_LEASE * state.leases().count(), () -> read(call))) {
        return;
      }
      // The caller may have lost its permission while it waited.
      var _ = call.principal();
      LeaseLeasesResponse.Builder response =
          LeaseLeasesResponse.newBuilder().setHeader(header(state, headers));
      for (long id : renewals.ids()) {
        response.addLeases(LeaseStatus.newBuilder().setID(id));
      }
      call.reply(response.build());
    }
  }

  public static final class KeepAlive extends StreamOperation<LeaseKeepAliveRequest> {
    final ReplicatedState state;
    final ResponseHeaders headers;
    final LeaseRenewals renewals;
    final Timers timers;

    public KeepAlive(
        ReplicatedState state, ResponseHeaders headers, LeaseRenewals renewals, Timers timers) {
      super(
          "etcdserverpb.Lease/LeaseKeepAlive",
          LeaseKeepAliveRequest.getDefaultInstance(),
          LearnerPolicy.REFUSED,
          false);
      this.state = state;
      this.headers = headers;
      this.renewals = renewals;
      this.timers = timers;
    }

    @Override
    public Permission permission(LeaseKeepAliveRequest request) {
      return new Permission.All(
          List.of(Permission.ANY_USER, new Permission.WriteLease(request.getID())));
    }

    @Override
    public boolean dependsOnApply() {
      return false;
    }

    @Override
    protected StreamHandler<LeaseKeepAliveRequest> open(StreamCall call, Access access) {
      return new KeepAliveHandler(this, call, access);
    }
  }
}
