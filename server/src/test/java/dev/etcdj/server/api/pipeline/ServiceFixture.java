package dev.etcdj.server.api.pipeline;

import com.google.protobuf.ByteString;
import dev.etcdj.core.consensus.peer.MemberCalls;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.read.CommittedWait;
import dev.etcdj.core.lease.LeadershipCheck;
import dev.etcdj.core.lease.LeaseRenewals;
import dev.etcdj.core.lease.LocalLeader;
import dev.etcdj.core.login.Credentials;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.apply.ScriptedRaft;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.core.statemachine.wire.ResponseHeaders;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.watch.WatchHub;
import dev.etcdj.proto.authpb.Permission;
import dev.etcdj.proto.etcdserverpb.AuthEnableRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.server.admission.memory.SizeLimits;
import dev.etcdj.server.api.login.Logins;
import dev.etcdj.server.api.login.TokenOptions;
import dev.etcdj.server.api.service.Services;
import dev.etcdj.server.api.service.auth.TokenAuthenticator;
import dev.etcdj.server.api.service.maintenance.StatusReporter;
import dev.etcdj.server.cluster.health.HealthCluster;
import dev.etcdj.server.cluster.health.MemberHealth;
import dev.etcdj.server.cluster.reconfig.ChangesFixture;
import dev.etcdj.server.durable.defrag.Defragmentation;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/// What operations stand on, over the apply floor's fixture: no ports, no threads, and a raft that
/// says what the test tells it to.
public final class ServiceFixture {
  static final int WINDOW_BYTES = 1 << 20;

  public final ScriptedRaft raft = new ScriptedRaft();
  public final Machine machine;
  public final ServiceContext context;
  public final Credentials credentials;
  public final Admission admission;
  public final MemberHealth health;

  /// Takes the keepalives that this member forwards.
  public PeerCalls leader = (_, _, _, _, answer) -> answer.done(0, new byte[0]);

  public ServiceFixture() {
    WatchHub watches =
        new WatchHub(
            new WatchHub.Options(1 << 20, 1_000, 2 << 20, 600 * Machine.SECOND, 1_000),
            () -> 0,
            bound -> bound / 2,
            () -> {});
    machine =
        new Machine(
            new MemoryBackend(BackendOptions.of(() -> 0, () -> {})),
            raft,
            watches,
            -1,
            () -> {},
            () -> {});
    watches.attach(machine.kv);
    LeadershipCheck leadership = new LeadershipCheck(raft, machine.reads);
    admission =
        new Admission(
            new Admission.Limits(
                new MemoryPool(4 << 20, 1_600_000), 1_000, WINDOW_BYTES, SizeLimits.NONE),
            false,
            new Admission.Load(() -> 0, watches::revision, _ -> {}),
            new Admission.Clock(machine.nanos::get, machine.timers::after));
    machine.timers.every(Admission.SWEEP_NANOS, admission::sweep);
    // The other members respond as etcd does.
    MemberCalls calls =
        new MemberCalls(machine.membership, (_, _, _, _, answer) -> answer.done(404, new byte[0]));
    health =
        new MemberHealth(
            HealthCluster.faultsOf(machine),
            new MemberHealth.Self(50, true, () -> false),
            raft,
            calls,
            id -> machine.connections.activeSince(id),
            machine.nanos::get);
    health.start(machine.timers);
    context =
        new ServiceContext(
            new ServiceContext.Limits("3.7.1", 128, 1_572_864, -1, Machine.SECOND),
            new ServiceContext.State(
                machine.state,
                machine.membership,
                machine.applier,
                machine.space,
                new Defragmentation(
                    machine.state.backend(),
                    Path.of("memory"),
                    machine.nanos::get,
                    Defragmentation.Listener.NONE),
                health),
            new ServiceContext.Consensus(
                raft,
                machine.proposer,
                machine.reads,
                machine.ids,
                new ChangesFixture(machine).memberChanges()),
            new LeaseRenewals(
                new LeaseRenewals.Limits(7 * Machine.SECOND, Machine.SECOND),
                new LocalLeader(
                    machine.lessor,
                    leadership,
                    new CommittedWait(raft, machine.appliedWaits, machine.timers),
                    true),
                raft,
                machine.membership,
                (urls, path, body, nanos, answer) -> leader.post(urls, path, body, nanos, answer),
                machine.timers),
            watches,
            machine.timers,
            new ResponseHeaders(0xc1, ScriptedRaft.SELF, machine.applier::headerTerm),
            new BigReads(
                new BigReads.Limits(100, 1 << 30),
                admission.largeReads(),
                admission.listThreads(),
                Runnable::run),
            admission,
            () -> CompletableFuture.failedFuture(new IllegalStateException("no files here")),
            WatchTimes.NONE);
    credentials =
        Logins.credentials(
            new TokenOptions.Simple(300 * Machine.SECOND),
            4,
            machine.state.auth(),
            machine.timers,
            new Logins.Dependencies(
                machine.nanos::get,
                () -> Instant.ofEpochSecond(0, machine.nanos.get()),
                new Random(1)::nextBytes,
                Runnable::run));
    raft.commit(
        EntryType.CONF_CHANGE,
        new RaftpbConfChangeCodec().encode(Machine.bootstrapMember(ScriptedRaft.SELF)));
    raft.commitEmpty();
    machine.run();
  }

  /// Applies an entry.
  public void commit(InternalRaftRequest request) {
    raft.commit(EntryType.NORMAL, Bytes.wrap(request.toByteArray()));
    machine.run();
  }

  /// Makes the users `root` and `alice`, who may read "a" and write "b" to "d", and asks for names
  /// from now on.
  public void enableAuth() {
    ByteString hash = ByteString.copyFromUtf8("JA==");
    for (String user : List.of("root", "alice")) {
      commit(
          InternalRaftRequest.newBuilder()
              .setAuthUserAdd(
                  AuthUserAddRequest.newBuilder().setName(user).setHashedPasswordBytes(hash))
              .build());
    }
    commit(
        InternalRaftRequest.newBuilder()
            .setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName("r"))
            .build());
    grant(Permission.newBuilder().setKey(ByteString.copyFromUtf8("a")));
    grant(
        Permission.newBuilder()
            .setPermType(Permission.Type.WRITE)
            .setKey(ByteString.copyFromUtf8("b"))
            .setRangeEnd(ByteString.copyFromUtf8("d")));
    grantRole("root", "root");
    grantRole("alice", "r");
    commit(
        InternalRaftRequest.newBuilder()
            .setAuthEnable(AuthEnableRequest.getDefaultInstance())
            .build());
  }

  private void grant(Permission.Builder permission) {
    commit(
        InternalRaftRequest.newBuilder()
            .setAuthRoleGrantPermission(
                AuthRoleGrantPermissionRequest.newBuilder().setName("r").setPerm(permission))
            .build());
  }

  public void grantRole(String user, String role) {
    commit(
        InternalRaftRequest.newBuilder()
            .setAuthUserGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role))
            .build());
  }

  /// As somebody who was recognised now.
  public AuthInfo now(String user) {
    return new AuthInfo(user, machine.state.auth().current().revision());
  }

  public Pipeline pipeline() {
    return pipeline(new TokenAuthenticator(context, credentials.tokens()));
  }

  public Pipeline pipeline(Authenticator authenticator) {
    return new Services(context, new StatusReporter(context), credentials, authenticator)
        .pipeline();
  }
}
