package dev.etcdj.simulation.disaster;

import static dev.etcdj.simulation.disaster.PodWorld.MILLI;

import dev.etcdj.raft.message.Message;
import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.consensus.peer.PeerServer;
import dev.etcdj.server.consensus.peer.PeerTransport;
import dev.etcdj.server.durable.snapshot.SnapshotTaker;
import dev.etcdj.server.member.replica.StateMachine;
import dev.etcdj.simulation.disk.MemorySnapshotStore;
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

  private long callDelayNanos() {
    return world.faulty && random.nextInt(12) == 0 ? random.nextLong(4_000 * MILLI) : delayNanos();
  }

  boolean passes(Pod from, Pod to) {
    return (partition >> from.index & 1) == (partition >> to.index & 1);
  }

  private Pod podAt(String url) {
    return world.pods.get(url.charAt("http://m".length()) - '0');
  }

  PeerCalls calls(PodProcess caller) {
    Pod from = caller.pod;
    return (urls, path, body, timeoutNanos, answer) -> {
      Pod to = podAt(urls.getFirst());
      boolean[] answered = {false};
      PeerCalls.Answer once =
          (status, response) -> {
            if (!answered[0] && caller.isAlive()) {
              answered[0] = true;
              answer.done(status, response);
            }
          };
      world.time.after(timeoutNanos, () -> once.done(0, new byte[0]));
      PeerCalls.Answer back =
          (status, response) -> {
            if (passes(to, from)) {
              world.time.after(callDelayNanos(), () -> once.done(status, response));
            }
          };
      if (passes(from, to)) {
        world.time.after(
            callDelayNanos(),
            () -> {
              PeerServer.Answering route = to.process == null ? null : to.process.routes.get(path);
              // As with the streams in `transport`, a lost machine's call ends with it.
              if (route == null || (!caller.isAlive() && world.checks.isBootstrapping)) {
                back.done(0, new byte[0]);
              } else {
                route.serve(body, back);
              }
            });
      }
    };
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
          } else if (passes(pod, to)) {
            world.time.after(
                delayNanos(),
                () -> {
                  // A new bootstrap reuses the member IDs, at the instant of the loss. No stream
                  // leads from a lost machine to the one that has replaced its peer.
                  if (process.isAlive() || !world.checks.isBootstrapping) {
                    deliver(to, clusterId, message);
                  }
                });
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
      int _ = to.replica().receive(List.of(message));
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
        from.process.removed();
      }
    }
  }

  private void sendSnapshot(Pod from, Pod to, Message.InstallSnapshot message) {
    PodProcess sender = from.process;
    StateMachine machine = sender.replica.machine();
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
                  sender.after(
                      random.nextLong(400 * MILLI),
                      () -> {
                        boolean arrived = passes(from, to) && to.runsAs(clusterId, message.to());
                        if (arrived) {
                          to.data().disk.snapshots().put(snapshot.metadata().index(), contents);
                          deliver(to, clusterId, install);
                        }
                        from.replica().raft().reportSnapshot(message.to(), !arrived);
                      });
                });
  }
}
