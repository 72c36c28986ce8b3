package dev.etcdj.server.member;

import dev.etcdj.core.agent.AgentThreads;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.server.api.service.Services;
import dev.etcdj.server.backup.BackupControl;
import dev.etcdj.server.backup.ContinuousBackup;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.cluster.join.RefetchPort;
import dev.etcdj.server.cluster.join.RemoteCluster;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.member.RunningMember.StorageOpener;
import dev.etcdj.server.member.assembly.MemberCore;
import dev.etcdj.server.observability.metrics.Metrics;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.peer.HttpPeerTransport;
import dev.etcdj.server.transport.peer.PeerClient;
import dev.etcdj.server.transport.peer.PeerServer;
import java.security.SecureRandom;
import org.jspecify.annotations.Nullable;

/// Builds the parts of a member in dependency order: each part gets only parts that stand above it.
/// It opens the storage, but no port listens and no agent runs until [RunningMember] starts them.
final class MemberParts {
  final PeerNetwork network;
  final Observability observability;
  final HttpPeerTransport transport;
  final MemberCore core;
  final VersionWiring version;
  final CorruptionChecks corruption;
  final PipelineWiring pipelineWiring;
  final @Nullable ContinuousBackup backup;
  final HistoryWiring history;
  final ClientServices services;
  final PeerServer peerServer;
  final ClientListener clients;
  final @Nullable AutoJoinWiring autoJoin;
  final AgentThreads threads;

  /// @param objects null without `--backup-url`
  /// @param decision null without auto-join
  /// @throws StartException if the certificates or the stored data cannot be used
  MemberParts(
      MemberContext context,
      StorageOpener opener,
      ClientSockets sockets,
      @Nullable Backup objects,
      @Nullable AutoJoinDecision decision)
      throws StartException {
    // Storage and observability.
    network = new PeerNetwork(context.config());
    BackendEvents backendEvents = new BackendEvents();
    MemberStorage storage = openStorage(context, opener, network, backendEvents);
    observability = new Observability(context, storage.log().metadata().nodeId());
    Metrics metrics = observability.metrics;
    Certificates certificates = network.certificates;

    // The peer transport and the core.
    NodeWiring parts = new NodeWiring(context, storage, network, observability);
    core = parts.core;
    transport = parts.transport;
    backendEvents.forwardTo(core, observability.memberMetrics, context.lifecycle());
    observability.bindGauges(core, context.memory(), certificates);
    version = new VersionWiring(parts);
    corruption = new CorruptionChecks(context, core, transport.client());

    // The services, and the features that they report on.
    pipelineWiring = new PipelineWiring(context, parts, metrics);
    backup =
        objects == null
            ? null
            : BackupWiring.attach(context, objects, parts, storage.log(), metrics);
    BackupControl control = backup == null ? null : new BackupControl(backup.uploader());
    var inspect = InspectReports.of(context, core, pipelineWiring, certificates, metrics);
    history =
        new HistoryWiring(
            context, parts, metrics, inspect, pipelineWiring.status, certificates, control);
    var extensions = new Services.Extensions(control, inspect, history.report());
    services = new ClientServices(context, parts, observability, pipelineWiring, extensions);

    // The ports.
    DescriptorShares shares = DescriptorShares.ofProcess();
    var limit = new ConnectionLimit("peer", shares.peers(), metrics.connections("peer"));
    peerServer =
        PeerRoutes.newServer(
            network.loops,
            limit,
            parts,
            services,
            pipelineWiring.observers,
            context.config().timing().requestTimeoutNanos());
    clients =
        new ClientListener(context, sockets, network, services, observability, shares.clients());
    core.health().onShedding(clients::setShedding);
    autoJoin =
        decision == null ? null : new AutoJoinWiring(context, decision, parts, peerServer, backup);

    // The events that end the member.
    MemberLifecycle lifecycle = context.lifecycle();
    Runnable removed = autoJoin == null ? lifecycle::failAsRemoved : autoJoin::removed;
    parts.events.onRemoved(MemberLifecycle.afterRemovalGrace(core.machine().timers(), removed));
    sockets.loops.whenLost(lifecycle::fail);
    network.loops.whenLost(lifecycle::fail);
    threads = new AgentThreads(lifecycle::fail);
  }

  private static MemberStorage openStorage(
      MemberContext context, StorageOpener opener, PeerNetwork network, BackendEvents events)
      throws StartException {
    ServerConfig config = context.config();
    BackendOptions options =
        BackendOptions.of(context.nanoClock(), context.wakeups().backend())
            .withCadence(config.storage().backendBatchLimit(), config.storage().backendBatchNanos())
            .withBatchBytes(context.memory().memtableBytes())
            .withListener(events);
    try {
      DataDir.of(config.storage()).requireRestoreFinished();
      RefetchPort port =
          new RefetchPort(
              config.peers(),
              network.loops,
              network.certificates.peers(),
              new SecureRandom()::nextLong);
      RemoteCluster cluster = new RemoteCluster(new PeerClient(network.dialer), port);
      return opener.open(config, options, context.memory().raftLogBytes(), cluster);
    } catch (StartException | RuntimeException e) {
      network.loops.close();
      throw e;
    }
  }
}
