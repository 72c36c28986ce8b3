package dev.etcdj.core.node;

import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.lease.LeaseRenewals;
import dev.etcdj.core.login.Credentials;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.pipeline.Access;
import dev.etcdj.core.pipeline.Authenticator;
import dev.etcdj.core.pipeline.LeaderMonitor;
import dev.etcdj.core.pipeline.OpenStreams;
import dev.etcdj.core.pipeline.Operation;
import dev.etcdj.core.pipeline.Operations;
import dev.etcdj.core.pipeline.OverloadPolicy;
import dev.etcdj.core.pipeline.Pipeline;
import dev.etcdj.core.pipeline.Preconditions;
import dev.etcdj.core.pipeline.ProgressAfterReads;
import dev.etcdj.core.pipeline.RequestObserver;
import dev.etcdj.core.pipeline.WatchSendTimer;
import dev.etcdj.core.service.auth.AuthOperations;
import dev.etcdj.core.service.auth.PasswordOperations;
import dev.etcdj.core.service.kv.KvOperations;
import dev.etcdj.core.service.lease.LeaseOperations;
import dev.etcdj.core.service.watch.WatchOperations;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.core.statemachine.wire.ResponseHeaders;
import dev.etcdj.mvcc.watch.WatchHub;
import java.util.ArrayList;
import java.util.List;

/// The RPCs of the `KV`, `Watch`, `Lease` and `Auth` services of a [CoreNode], and the [Pipeline]
/// that runs their calls. For each incoming call, a transport such as gRPC looks up the RPC in
/// [#operations], and passes the call to the [#pipeline].
public final class NodeServices {
  private final Pipeline pipeline;
  private final ResponseHeaders headers;
  private final Operations operations;
  private final KvOperations.Txn txn;
  private final KvOperations.DeleteRange delete;
  private final LeaseOperations.Grant grant;
  private final WatchOperations.Watch watch;

  /// The parts of a [CoreNode] that the services use.
  public record Parts(
      NodeConfig config,
      RaftHandle raft,
      StateMachine machine,
      WatchHub watches,
      LeaseRenewals renewals) {}

  /// The dependencies of the services that are not part of the [CoreNode]. The server, or a test,
  /// supplies them.
  public record Options(
      OverloadPolicy policy,
      Credentials credentials,
      Authenticator authenticator,
      RequestObserver observer,
      WatchSendTimer watchTimes) {}

  public NodeServices(Parts node, Options options) {
    StateMachine machine = node.machine();
    ReplicatedState state = machine.state();
    Membership membership = machine.membership();
    NodeConfig.Requests limits = node.config().requests();
    ProgressAfterReads progress =
        new ProgressAfterReads(
            limits.progressAfterReads(),
            () -> membership.members().size() > 1,
            machine.timers()::nanoTime);
    this.pipeline = pipeline(node, options, progress);
    this.headers =
        new ResponseHeaders(
            membership.clusterId(), membership.self(), machine.applier()::headerTerm);
    this.txn = new KvOperations.Txn(state, headers, limits.maxTxnOps());
    this.delete = new KvOperations.DeleteRange(headers);
    this.grant = new LeaseOperations.Grant(state, headers, machine.ids());
    this.watch = new WatchOperations.Watch(node.watches(), headers, progress, options.watchTimes());

    Credentials credentials = options.credentials();
    List<Operation<?>> all =
        new ArrayList<>(
            List.of(
                new KvOperations.Range(state, headers),
                new KvOperations.RangeStream(
                    state, headers, machine.reads(), limits.maxRequestBytes()),
                new KvOperations.Put(headers),
                delete,
                txn,
                new KvOperations.Compact(state, headers),
                watch,
                grant,
                new LeaseOperations.Revoke(headers),
                new LeaseOperations.KeepAlive(state, headers, node.renewals(), machine.timers()),
                new LeaseOperations.TimeToLive(state, headers, node.renewals()),
                new LeaseOperations.Leases(state, headers, node.renewals()),
                new PasswordOperations.Authenticate(
                    state, headers, machine.proposer(), credentials),
                new PasswordOperations.UserAdd(headers, credentials.passwords()),
                new PasswordOperations.UserChangePassword(headers, credentials.passwords())));
    all.addAll(AuthOperations.all(headers));
    this.operations = new Operations(all);
  }

  private static Pipeline pipeline(Parts node, Options options, ProgressAfterReads progress) {
    StateMachine machine = node.machine();
    OpenStreams streams = new OpenStreams();
    var _ =
        new LeaderMonitor(
            node.raft(),
            machine.proposer()::quorumIsConnected,
            machine.timers(),
            node.config().timing().electionNanos(),
            streams);
    return new Pipeline(
        new Preconditions(machine.membership(), node.raft(), machine.proposer()),
        new Access(options.authenticator(), machine.state()),
        new Pipeline.Writes(machine.space(), machine.proposer()),
        new Pipeline.Reads(machine.reads(), machine.applyLoop()::isInstalling, progress),
        streams,
        options.policy(),
        options.observer());
  }

  public Pipeline pipeline() {
    return pipeline;
  }

  public Operations operations() {
    return operations;
  }

  public ResponseHeaders headers() {
    return headers;
  }

  public KvOperations.Txn txn() {
    return txn;
  }

  public KvOperations.DeleteRange delete() {
    return delete;
  }

  public LeaseOperations.Grant grant() {
    return grant;
  }

  public WatchOperations.Watch watch() {
    return watch;
  }
}
