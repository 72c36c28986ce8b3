package dev.etcdj.server.autojoin;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.etcdj.server.autojoin.JoinMessages.ClusterView;
import dev.etcdj.server.autojoin.JoinMessages.Request;
import dev.etcdj.server.autojoin.JoinMessages.Status;
import dev.etcdj.server.autojoin.JoinPeers.Round;
import dev.etcdj.server.cluster.peer.PeerCalls;
import dev.etcdj.server.cluster.propose.Timers;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.membership.MemberIds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Decides whether a member without data joins a cluster or forms one. It asks its peers in rounds
/// until one of the two is safe, and stores nothing. All state belongs to the timers' thread.
public final class Joiner {
  private static final Logger LOG = LoggerFactory.getLogger(Joiner.class);
  private static final long PAUSE_NANOS = 500_000_000L;
  private static final long JOIN_TIMEOUT_NANOS = 5_000_000_000L;
  private static final int ROUNDS_PER_LOG_LINE = 60;

  /// What the member does next.
  public sealed interface Decision {
    /// Form a cluster of this member alone.
    ///
    /// @param token random, so that the member ID and the cluster ID are new
    record Form(String token) implements Decision {}

    /// Start as the learner that the cluster has added.
    record Join(long clusterId, long memberId) implements Decision {}
  }

  private final JoinPeers peers;
  private final int maxLearners;
  private final WantedSize wantedSize;
  private final Timers timers;
  private final LongSupplier random;

  private Consumer<Decision> decided = _ -> {};
  private long id;
  private int size = WantedSize.UNKNOWN;

  /// The IDs of the other wanted members if all were empty in the previous round, else null.
  private @Nullable List<Long> emptyBefore;

  /// Whether the founder, should it lose its data, is known to ask this member before it forms a
  /// cluster. The member must not join before that (ADR 30, part 3).
  private boolean coveredByFounder;

  private String lastReason = "";
  private int roundsWithReason;

  /// @param random uniformly distributed, and different in every process
  public Joiner(
      ServerConfig config,
      PeerCalls calls,
      WantedSize wantedSize,
      Timers timers,
      LongSupplier random) {
    this.peers = new JoinPeers(config, calls, timers);
    this.maxLearners = config.cluster().maxLearners();
    this.wantedSize = wantedSize;
    this.timers = timers;
    this.random = random;
    this.id = newId();
    this.coveredByFounder = peers.self() == JoinPeers.FOUNDER;
  }

  /// Begins the rounds. It may be called again if a decision could not be carried out. Any thread.
  ///
  /// @param listener is called once, on the timers' thread
  public void start(long delayNanos, Consumer<Decision> listener) {
    var _ =
        timers.after(
            delayNanos,
            () -> {
              decided = listener;
              emptyBefore = null;
              beginRound();
            });
  }

  /// Serves [JoinMessages#STATUS_PATH]. Any thread.
  public void serveStatus(byte[] request, PeerCalls.Answer answer) {
    var _ = timers.after(0, () -> answer.done(200, JoinMessages.encode(status())));
  }

  private Status status() {
    return new Status(peers.sender(peers.self()), id, size, null);
  }

  private long newId() {
    long drawn = random.getAsLong();
    return drawn == 0 ? 1 : drawn;
  }

  private void beginRound() {
    wantedSize.read(
        read -> {
          var _ = timers.after(0, () -> sizeRead(read));
        });
  }

  private void sizeRead(int read) {
    size = read;
    if (JoinPeers.isBeyond(peers.self(), size)) {
      pause("the wanted size of %d does not include this member".formatted(size));
    } else {
      peers.askAll(this::decide);
    }
  }

  private void decide(Round round) {
    List<Long> previous = emptyBefore;
    emptyBefore = null;
    List<String> withData = new ArrayList<>();
    ClusterView newest = null;
    int leader = -1;
    for (Map.Entry<Integer, Status> response : round.statuses().entrySet()) {
      Status status = response.getValue();
      coveredByFounder |= response.getKey() == JoinPeers.FOUNDER && status.size() > peers.self();
      ClusterView cluster = status.cluster();
      if (cluster == null) {
        continue;
      }
      withData.add(status.sender().name());
      if (cluster.leader() != status.id()) {
        continue;
      }
      if (newest != null && newest.id() != cluster.id()) {
        pause("%s are members of different clusters".formatted(withData));
        return;
      }
      if (newest == null || cluster.term() > newest.term()) {
        newest = cluster;
        leader = response.getKey();
      }
    }
    if (newest != null) {
      join(leader, newest);
    } else if (!withData.isEmpty()) {
      pause(
          "%s have data but no leader; if they have lost their quorum, their logs name the command that recovers it"
              .formatted(withData));
    } else if (peers.self() == JoinPeers.FOUNDER) {
      formIfAllEmpty(round, previous);
    } else {
      String problem = round.problems().get(JoinPeers.FOUNDER);
      pause(
          "no cluster was found, and only %s may form one%s"
              .formatted(peers.name(JoinPeers.FOUNDER), problem == null ? "" : "; it " + problem));
    }
  }

  private void formIfAllEmpty(Round round, @Nullable List<Long> previous) {
    if (size == WantedSize.UNKNOWN) {
      pause("the wanted size is unknown");
      return;
    }
    if (size > peers.count()) {
      pause("the wanted size is %d, but --initial-cluster lists %d".formatted(size, peers.count()));
      return;
    }
    List<Long> empty = new ArrayList<>();
    List<String> missing = new ArrayList<>();
    for (int index = 1; index < size; index++) {
      Status status = round.statuses().get(index);
      if (status != null) {
        empty.add(status.id());
      } else {
        missing.add(peers.name(index) + " " + round.problems().get(index));
      }
    }
    // A peer beyond the wanted size need not run. If it does, it must say that it is empty.
    List<String> unknown =
        round.problems().entrySet().stream()
            .filter(problem -> !problem.getValue().equals(JoinPeers.SILENT))
            .map(problem -> peers.name(problem.getKey()) + " " + problem.getValue())
            .toList();
    if (!missing.isEmpty()) {
      pause("a new cluster needs all wanted members, but " + String.join(", ", missing));
    } else if (!unknown.isEmpty()) {
      pause("a listed peer may have data: " + String.join(", ", unknown));
    } else if (empty.equals(previous)) {
      decided.accept(new Decision.Form(MemberIds.hex(newId())));
    } else {
      // The responses of one round are from different moments, and data may have moved between
      // the peers meanwhile. Two equal rounds show that all were empty at once.
      emptyBefore = empty;
      beginRound();
    }
  }

  private void join(int leader, ClusterView cluster) {
    long listed = cluster.memberAt(peers.self());
    if (listed == id) {
      decided.accept(new Decision.Join(cluster.id(), id));
      return;
    }
    coveredByFounder |= cluster.positions().stream().anyMatch(at -> at.index() >= peers.self());
    if (!coveredByFounder) {
      pause(
          "%s has not reported a wanted size that includes this member"
              .formatted(peers.name(JoinPeers.FOUNDER)));
      return;
    }
    Request request =
        new Request(
            peers.sender(peers.self()),
            peers.urls(peers.self()),
            cluster.id(),
            id,
            listed,
            maxLearners);
    peers.post(
        leader,
        JoinMessages.JOIN_PATH,
        JoinMessages.encode(request),
        JOIN_TIMEOUT_NANOS,
        (code, body) -> {
          if (code == 200) {
            beginRound();
            return;
          }
          if (code == JoinMessages.ID_REMOVED) {
            id = newId();
          }
          String reason = code == 0 ? "does not respond" : "refuses: " + new String(body, UTF_8);
          pause("the leader %s %s".formatted(peers.name(leader), reason));
        });
  }

  private void pause(String reason) {
    roundsWithReason = reason.equals(lastReason) ? roundsWithReason + 1 : 0;
    lastReason = reason;
    if (roundsWithReason % ROUNDS_PER_LOG_LINE == 0) {
      LOG.atInfo().addKeyValue("reason", reason).log("auto-join: this member is empty and waits");
    }
    var _ = timers.after(PAUSE_NANOS, this::beginRound);
  }
}
