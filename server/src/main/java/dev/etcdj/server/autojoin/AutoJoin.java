package dev.etcdj.server.autojoin;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.propose.Connections;
import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.server.autojoin.JoinMessages.ClusterView;
import dev.etcdj.server.autojoin.JoinMessages.Position;
import dev.etcdj.server.autojoin.JoinMessages.Request;
import dev.etcdj.server.autojoin.JoinMessages.Status;
import dev.etcdj.server.config.ServerConfig;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Runs auto-join on a member with data: it responds to empty members, keeps the wanted size up to
/// date, and drives [MembershipReconciler] and [ClusterMonitor]. The public methods may be called
/// on any thread, and all state belongs to the timers' thread.
public final class AutoJoin {
  private static final long STEP_NANOS = 100_000_000L;
  private static final long SIZE_PERIOD_NANOS = 1_000_000_000L;

  /// The parts of the member that auto-join uses.
  ///
  /// @param appliedTerm the term of the last applied entry
  /// @param revision the revision of the store
  public record Parts(
      RaftHandle raft,
      Membership membership,
      Proposer proposer,
      LongSupplier appliedTerm,
      Connections connections,
      PeerCalls calls,
      Timers timers,
      LongSupplier nanoClock,
      LongSupplier revision) {
    boolean isConnected(Member member) {
      return member.id() == membership.self() || connections.activeSince(member.id()) != 0;
    }

    boolean canServe(Member member) {
      return isConnected(member) && connections.canServe(member.id());
    }

    /// Moves `task` to the timers' thread.
    void run(Runnable task) {
      var _ = timers.after(0, task);
    }
  }

  /// The process around the member. It is called on any thread.
  public interface Host {
    /// The member may open its client ports. Called at most once.
    void mayServe();

    /// The member must stop, call [#close], and start again with the same settings. Called at most
    /// once.
    void restart(String reason);

    /// The member must stop, because its disk has failed.
    void fail(RuntimeException cause);
  }

  private final JoinPeers peers;
  private final Parts parts;
  private final WantedSize wantedSize;
  private final MembershipReconciler reconciler;
  private final MemberActions actions;
  private final ClusterMonitor monitor;
  private final String dataDir;

  /// Known only on the leader, which acts on it, on the founder, which reports it, and on a member
  /// without a leader, which names the members that are missing.
  private int size = WantedSize.UNKNOWN;

  private boolean readingSize;
  private long nextReadNanos;

  /// @param emptyLog whether the member has started without an entry or a snapshot
  public AutoJoin(
      ServerConfig config, Parts parts, JoinContext context, boolean emptyLog, Host host) {
    this.peers = new JoinPeers(config, parts.calls(), parts.timers());
    this.parts = parts;
    this.wantedSize = context.size();
    this.reconciler = new MembershipReconciler(config, peers, parts);
    this.actions = new MemberActions(parts, context, host);
    this.monitor =
        new ClusterMonitor(config, peers, parts, context, actions, this::status, emptyLog);
    this.dataDir = config.storage().dataDir().toAbsolutePath().toString();
    this.nextReadNanos = parts.nanoClock().getAsLong();
  }

  /// Passes the path and the handler of each request that empty members send.
  public void addPeerRoutes(BiConsumer<String, PeerCalls.Handler> routes) {
    routes.accept(JoinMessages.STATUS_PATH, (_, answer) -> parts.run(() -> serveStatus(answer)));
    routes.accept(JoinMessages.JOIN_PATH, this::serveJoin);
  }

  public void start() {
    parts.run(
        () -> {
          step();
          var _ = parts.timers().every(STEP_NANOS, this::step);
        });
  }

  /// Reads the wanted size and tells, on any thread, whether it excludes this member. A member that
  /// is told to stop must then keep running until it is removed, because the removal may need its
  /// vote.
  public void isUnwanted(Consumer<Boolean> result) {
    wantedSize.read(read -> result.accept(JoinPeers.isBeyond(peers.self(), read)));
  }

  /// Whether the last round has found no cluster that prevails over this member's.
  public boolean isUnopposed() {
    return monitor.isUnopposed();
  }

  /// The cluster has removed this member, which therefore restarts without its data.
  public void removed() {
    parts.run(
        () ->
            actions.restartRemoved(
                "the cluster has removed this member", parts.revision().getAsLong()));
  }

  /// Prepares the data directory for the next start. Call it once, when the member has closed its
  /// files. It blocks.
  ///
  /// @throws RuntimeException if the disk fails
  public void close() {
    actions.memberStopped();
  }

  private void step() {
    if (peers.self() != JoinPeers.FOUNDER
        && !parts.raft().view().isLeader()
        && monitor.hasLeader()) {
      size = WantedSize.UNKNOWN;
    } else if (!readingSize && parts.nanoClock().getAsLong() - nextReadNanos >= 0) {
      readingSize = true;
      wantedSize.read(read -> parts.run(() -> sizeRead(read)));
    }
    reconciler.reconcile(size);
    monitor.check(size);
  }

  private void sizeRead(int read) {
    size = read;
    readingSize = false;
    nextReadNanos = parts.nanoClock().getAsLong() + SIZE_PERIOD_NANOS;
  }

  private void serveJoin(byte[] body, PeerCalls.ResponseCallback answer) {
    Request request = JoinMessages.decode(body, Request.class);
    if (request == null) {
      answer.done(400, "malformed request to join".getBytes(UTF_8));
    } else {
      parts.run(() -> admit(request, answer));
    }
  }

  private void admit(Request request, PeerCalls.ResponseCallback answer) {
    if (monitor.isUnopposed()) {
      reconciler.admit(request, size, answer);
    } else {
      MembershipReconciler.refuse(answer, "it has yet to find that no other cluster prevails");
    }
  }

  /// A member that is about to recover the quorum must not look like one that still waits.
  private void serveStatus(PeerCalls.ResponseCallback answer) {
    if (actions.isStopping()) {
      answer.done(JoinMessages.STOPPING, new byte[0]);
    } else {
      answer.done(200, JoinMessages.encode(status()));
    }
  }

  private Status status() {
    Membership membership = parts.membership();
    RaftView view = parts.raft().view();
    List<Position> positions =
        membership.members().stream()
            .map(member -> new Position(peers.indexOf(member), member.id(), member.learner()))
            .filter(position -> position.index() >= 0)
            .toList();
    return new Status(
        peers.sender(peers.self()),
        membership.self(),
        size,
        new ClusterView(
            membership.clusterId(),
            view.leader(),
            view.term(),
            view.committed(),
            positions,
            parts.revision().getAsLong(),
            monitor.yields(),
            dataDir));
  }
}
