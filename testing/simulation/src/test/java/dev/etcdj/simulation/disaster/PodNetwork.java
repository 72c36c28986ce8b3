package dev.etcdj.simulation.disaster;

import static dev.etcdj.simulation.disaster.PodWorld.MILLI;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.peer.PeerTransport;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.raft.message.Message;
import dev.etcdj.server.durable.Fence;
import dev.etcdj.server.durable.snapshot.SnapshotTaker;
import dev.etcdj.simulation.disk.MemorySnapshotStore;
import dev.etcdj.simulation.network.Link;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/// The network between the pods. Messages go to a URL, where any process may listen by then. While
/// faults are on, a call may arrive seconds after its caller has given up.
final class PodNetwork {
  private final PodWorld world;
  private final SplittableRandom random;
  private final Map<Long, Pod> podOfMember = new HashMap<>();

  /// One bit for each pod on the other side of the partition.
  int partition;

  PodNetwork(PodWorld world, SplittableRandom random) {
    this.world = world;
    this.random = random;
  }

  long delayNanos() {
    return random.nextLong(random.nextInt(50) == 0 ? 80 * MILLI : MILLI);
  }

  private Link link(Pod from, Pod to) {
    return new Link(world.time, random) {
      @Override
      protected boolean passes() {
        return PodNetwork.this.passes(from, to);
      }

      @Override
      protected boolean passesBack() {
        return passes();
      }

      @Override
      protected boolean breaks() {
        return world.faulty && random.nextInt(100) == 0;
      }

      @Override
      protected long delayNanos() {
        return PodNetwork.this.delayNanos();
      }

      @Override
      protected long callDelayNanos() {
        return world.faulty && random.nextInt(12) == 0
            ? random.nextLong(4_000 * MILLI)
            : delayNanos();
      }

      @Override
      protected boolean hasStreams() {
        return false;
      }
    };
  }

  boolean passes(Pod from, Pod to) {
    return (partition >> from.index & 1) == (partition >> to.index & 1);
  }

  private Pod podAt(String url) {
    return world.pods.get(url.charAt("http://m".length()) - '0');
  }

  PeerCalls calls(PodProcess caller) {
    return new Link.Calls(
        url -> {
          Pod to = podAt(url);
          // As with the streams in `transport`, a lost machine's call ends with it.
          return new Link.Target(
              link(caller.pod, to),
              path ->
                  to.process == null || (!caller.isAlive() && world.checks.isBootstrapping)
                      ? null
                      : to.process.routes.get(path));
        },
        caller::isAlive);
  }

  PeerTransport transport(PodProcess process) {
    Pod pod = process.pod;
    long clusterId = process.data.clusterId;
    long self = process.data.memberId;
    podOfMember.put(self, pod);
    return new PeerTransport() {
      @Override
      public void send(List<Message> messages) {
        for (Message message : messages) {
          Pod to = podOfMember.get(message.to());
          if (message instanceof Message.InstallSnapshot install) {
            sendSnapshot(pod, to, install);
          } else {
            link(pod, to)
                .send(
                    message,
                    () -> {
                      // A new bootstrap reuses the member IDs, at the instant of the loss. No
                      // stream leads from a lost machine to the one that has replaced its peer.
                      if (process.isAlive() || !world.checks.isBootstrapping) {
                        deliver(to, clusterId, message);
                      }
                    },
                    () ->
                        process.after(
                            0, () -> process.core.raft().reportUnreachable(message.to())));
          }
        }
      }

      @Override
      public void addPeer(long id, List<String> urls) {
        podOfMember.put(id, podAt(urls.getFirst()));
      }

      @Override
      public void removePeer(long id) {}

      @Override
      public long activeSince(long id) {
        Pod to = podOfMember.get(id);
        boolean streams =
            to != null
                && to.runsAs(clusterId, id)
                && passes(pod, to)
                && to.membership().member(self) != null;
        return streams ? 1 : 0;
      }
    };
  }

  private static void deliver(Pod to, long clusterId, Message message) {
    if (to.runsAs(clusterId, message.to()) && !to.membership().isRemoved(message.from())) {
      int _ = to.core().receive(List.of(message));
    }
  }

  /// A peer refuses the stream of a removed member with status 410.
  void dialStreams(Pod from) {
    for (var member : from.membership().members()) {
      Pod to = podAt(member.peerUrls().getFirst());
      if (to != from
          && to.runs()
          && to.data().clusterId == from.data().clusterId
          && passes(from, to)
          && to.membership().isRemoved(from.data().memberId)) {
        from.core().fence().raise(Fence.Mark.REMOVED);
      }
    }
  }

  private void sendSnapshot(Pod from, Pod to, Message.InstallSnapshot message) {
    PodProcess sender = from.process;
    StateMachine machine = sender.core.machine();
    long clusterId = from.data().clusterId;
    var _ =
        new SnapshotTaker(machine.applyLoop(), machine.state())
            .take()
            .thenAccept(
                snapshot -> {
                  var contents = MemorySnapshotStore.Snapshot.of(snapshot.view());
                  var install =
                      new Message.InstallSnapshot(
                          message.from(), message.to(), message.term(), snapshot.metadata());
                  link(from, to)
                      .sendSnapshot(
                          () -> {
                            boolean arrived =
                                sender.isAlive() && to.runsAs(clusterId, message.to());
                            if (arrived) {
                              to.data().disk.snapshots().put(snapshot.metadata().index(), contents);
                              deliver(to, clusterId, install);
                            }
                            return arrived;
                          },
                          failed ->
                              sender.after(
                                  0,
                                  () -> sender.core.raft().reportSnapshot(message.to(), failed)));
                });
  }
}
