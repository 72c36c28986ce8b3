package dev.etcdj.simulation.network;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.peer.PeerTransport;
import dev.etcdj.raft.message.Message;
import dev.etcdj.simulation.disk.MemorySnapshotStore;
import dev.etcdj.simulation.world.Member;
import dev.etcdj.simulation.world.World;
import java.util.List;
import java.util.SplittableRandom;

/// The network between the members. It delays, loses, reorders and duplicates messages, and can
/// be cut.
public final class Network {
  private static final long MICRO = 1_000L;
  private static final long MILLI = 1_000_000L;

  private final World world;
  private final SplittableRandom random;
  private final int size;
  private final boolean[][] cut;
  private final long[][] healedAt;
  private final Link[][] links;
  private boolean lossy;

  public Network(World world, int size, SplittableRandom random) {
    this.world = world;
    this.random = random;
    this.size = size;
    this.cut = new boolean[size + 1][size + 1];
    this.healedAt = new long[size + 1][size + 1];
    this.links = new Link[size + 1][size + 1];
  }

  // ---- faults -----------------------------------------------------------------------------------

  /// Loses every message from one member to the other.
  public void cut(int from, int to) {
    cut[from][to] = true;
  }

  /// Separates the members whose bit is set from the others, in one direction or in both.
  public void separate(int members, boolean bothWays) {
    for (int a = 1; a <= size; a++) {
      for (int b = 1; b <= size; b++) {
        boolean outward = (members >> a & 1) == 1 && (members >> b & 1) == 0;
        if (outward) {
          cut(a, b);
          if (bothWays) {
            cut(b, a);
          }
        }
      }
    }
  }

  /// Ends all cuts.
  public void heal() {
    for (int a = 1; a <= size; a++) {
      for (int b = 1; b <= size; b++) {
        if (cut[a][b]) {
          cut[a][b] = false;
          healedAt[a][b] = world.time().now();
        }
      }
    }
  }

  /// Whether messages get lost and connections break.
  public void lossy(boolean loses) {
    lossy = loses;
  }

  /// Draws how long a message takes.
  public long delayNanos() {
    long base = 100 * MICRO + random.nextLong(900 * MICRO);
    return random.nextInt(50) == 0 ? base + random.nextLong(80 * MILLI) : base;
  }

  private boolean isUnlucky() {
    return lossy && random.nextDouble() < world.scenario().loss();
  }

  /// Number 0 stands for a URL at which there is no host.
  private Link link(int from, int to) {
    if (links[from][to] == null) {
      links[from][to] =
          new Link(world.time(), random) {
            @Override
            protected boolean passes() {
              return to != 0 && !cut[from][to] && !isUnlucky();
            }

            @Override
            protected boolean passesBack() {
              return !cut[to][from] && !isUnlucky();
            }

            @Override
            protected boolean breaks() {
              return isUnlucky();
            }

            @Override
            protected long delayNanos() {
              return Network.this.delayNanos();
            }

            @Override
            protected boolean hasStreams() {
              return world.scenario().orderedStreams();
            }
          };
    }
    return links[from][to];
  }

  // ---- members ----------------------------------------------------------------------------------

  /// The transport of `member` until its process ends.
  public PeerTransport transport(Member member) {
    int life = member.life();
    return new PeerTransport() {
      @Override
      public void send(List<Message> messages) {
        for (Message message : messages) {
          Member to = world.member(message.to());
          if (to != null && member.life() == life) {
            world.checks().sent(member, message);
            if (message instanceof Message.InstallSnapshot install) {
              sendSnapshot(member, to, install);
            } else {
              Network.this.send(member, to, message);
            }
          }
        }
      }

      @Override
      public void addPeer(long id, List<String> urls) {}

      @Override
      public void removePeer(long id) {}

      @Override
      public long activeSince(long id) {
        Member other = world.member(id);
        return other == null ? 0 : Network.this.activeSince(member, other);
      }
    };
  }

  private long activeSince(Member member, Member other) {
    int a = member.number();
    int b = other.number();
    if (!other.isUp() || cut[a][b] || cut[b][a]) {
      return 0;
    }
    long healed = Math.max(healedAt[a][b], healedAt[b][a]);
    long since = member.localNanos(Math.max(healed, world.upSince(member, other)));
    return since == 0 ? 1 : since;
  }

  private void send(Member from, Member to, Message message) {
    deliver(from, to, message);
    // The transport repeats nothing, but Raft must tolerate duplicates of all but a proposal.
    boolean repeatable = !(message instanceof Message.Propose);
    if (repeatable && random.nextDouble() < world.scenario().duplication()) {
      deliver(from, to, message);
    }
  }

  private void deliver(Member from, Member to, Message message) {
    link(from.number(), to.number())
        .send(
            message,
            () -> {
              if (to.isUp() && to.machine().membership().isRemoved(from.id())) {
                tell(from, from.life(), from::removed);
              } else if (to.isUp() && !cut[from.number()][to.number()]) {
                world.trace().note("gets", to.number(), from.number(), kind(message), message);
                if (!world.scenario().isReplica(from.number())) {
                  world.checks().quorumCheckPutOff(to);
                }
                boolean _ = to.core().raft().step(message);
              } else if (random.nextInt(2) == 0) {
                unreachable(from, to);
              }
            },
            () -> unreachable(from, to));
  }

  /// The process of `dead` has ended: who reaches its host learns so, one as a rule later than the
  /// other, and sometimes after it has come back.
  public void ended(Member dead) {
    for (Member other : world.members()) {
      if (other != dead
          && other.isUp()
          && !cut[other.number()][dead.number()]
          && random.nextBoolean()) {
        tell(other, other.life(), () -> other.core().raft().reportGone(dead.id()));
      }
    }
  }

  private void unreachable(Member from, Member to) {
    world.trace().note("unreachable", from.number(), to.number(), 0);
    tell(from, from.life(), () -> from.core().raft().reportUnreachable(to.id()));
  }

  /// Runs `what` after a delay, unless the member's process has ended by then.
  private void tell(Member member, int life, Runnable what) {
    world
        .time()
        .after(
            delayNanos(),
            () -> {
              if (member.isUp() && member.life() == life) {
                what.run();
              }
            });
  }

  /// For the trace: what a message is and says, without its contents.
  private static long kind(Message message) {
    return message.getClass().getSimpleName().hashCode() * 31L + message.term();
  }

  // ---- snapshots --------------------------------------------------------------------------------

  private void sendSnapshot(Member from, Member to, Message.InstallSnapshot message) {
    int life = from.life();
    var _ =
        from.snapshotTaker()
            .take()
            .thenAccept(
                snapshot -> {
                  MemorySnapshotStore.Snapshot contents =
                      MemorySnapshotStore.Snapshot.of(snapshot.view());
                  Message install =
                      new Message.InstallSnapshot(
                          message.from(), message.to(), message.term(), snapshot.metadata());
                  link(from.number(), to.number())
                      .sendSnapshot(
                          () -> {
                            boolean arrived = from.isUp() && from.life() == life && to.isUp();
                            world
                                .trace()
                                .note("snapshot", to.number(), from.number(), arrived ? 1 : 0);
                            if (arrived) {
                              world.stats().snapshots++;
                              to.disk().snapshots().put(snapshot.metadata().index(), contents);
                              boolean _ = to.core().raft().step(install);
                            }
                            return arrived;
                          },
                          failed ->
                              tell(
                                  from,
                                  life,
                                  () -> from.core().raft().reportSnapshot(to.id(), failed)));
                });
  }

  // ---- other calls ------------------------------------------------------------------------------

  /// Calls from `member` to others.
  public PeerCalls calls(Member member) {
    int life = member.life();
    return new Link.Calls(
        url -> {
          Member to = world.memberAt(url);
          return new Link.Target(
              link(member.number(), to == null ? 0 : to.number()),
              path -> to.isUp() ? to.peerRoute(path) : null);
        },
        () -> member.isUp() && member.life() == life);
  }
}
