package dev.etcdj.server.member;

import dev.etcdj.core.consensus.raftnode.RaftLoop;
import dev.etcdj.core.consensus.raftnode.RaftTraceLog;
import dev.etcdj.core.node.CoreNode;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.config.Version;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.SnapshotTaker;
import dev.etcdj.server.member.assembly.Limits;
import dev.etcdj.server.member.assembly.MemberCore;
import dev.etcdj.server.transport.peer.HttpPeerCalls;
import dev.etcdj.server.transport.peer.HttpPeerTransport;
import dev.etcdj.server.transport.peer.PeerIdentity;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.function.LongSupplier;

/// Loads the core from the open storage, and connects it to the peer transport.
final class NodeWiring {
  final HttpPeerTransport transport;
  final MemberEvents events;
  final MemberCore core;
  final SnapshotTransfers snapshots;

  /// @throws StartException if the stored data is damaged; the storage is closed then
  NodeWiring(
      MemberContext context,
      MemberStorage storage,
      PeerNetwork network,
      Observability observability)
      throws StartException {
    ServerConfig config = context.config();
    LongSupplier clock = context.nanoClock();
    var ids = storage.log().metadata();
    List<String> urls = Urls.texts(config.identity().peerUrls());
    this.transport =
        new HttpPeerTransport(
            new PeerIdentity(ids.nodeId(), ids.clusterId(), Version.ETCD, urls),
            observability.metrics.network(),
            network.dialer,
            clock,
            InstantSource.system());
    this.events = new MemberEvents(context, observability);
    Random random = new Random(new SecureRandom().nextLong());
    HttpPeerCalls calls = new HttpPeerCalls(transport.client());
    var dependencies =
        new CoreNode.Dependencies(clock, random::nextInt, new RaftTraceLog(), transport, calls);
    Limits limits = Limits.within(context.memory());
    try {
      // This reads all stored data, so it can find damage that opening the files did not.
      this.core = new MemberCore(config, limits, storage, context.wakeups(), dependencies, events);
    } catch (StorageException damaged) {
      storage.log().wal().close();
      storage.backend().close();
      transport.close();
      network.loops.close();
      throw new StartException(damaged.getMessage() + MemberLog.remedy(damaged), damaged);
    }
    RaftLoop raft = core.raft();
    StateMachine machine = core.machine();
    storage
        .backend()
        .pacer()
        .yieldTo(() -> raft.hasWaitingWrites(machine.applier().appliedIndex()));
    Path folder = DataDir.of(config.storage()).snap();
    SnapshotTaker taker = new SnapshotTaker(machine.applyLoop(), machine.state());
    this.snapshots =
        new SnapshotTransfers(
            folder, new SnapshotFiles(folder), taker, observability.memberMetrics, clock);
    transport.start(new PeerLink(core, snapshots));
  }
}
