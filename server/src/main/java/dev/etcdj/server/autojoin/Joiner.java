package dev.etcdj.server.autojoin;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.server.autojoin.JoinMessages.ClusterView;
import dev.etcdj.server.autojoin.JoinMessages.Request;
import dev.etcdj.server.autojoin.JoinMessages.Status;
import dev.etcdj.server.autojoin.JoinPeers.Round;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.Fence;
import dev.etcdj.server.durable.joinfiles.Exclusion;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Decides whether a member without data joins a cluster or forms one. It asks its peers in rounds,
/// and stores nothing. All state belongs to the timers' thread.
final class Joiner {
  private static final long JOIN_TIMEOUT_NANOS = 5_000_000_000L;
  private static final String FOLLOW_THEIR_LOGS = "take the step that their logs name";

  /// What the member does next.
  sealed interface Decision {
    /// Form a cluster of this member alone.
    ///
    /// @param token random, so that the member ID and the cluster ID are new
    record Form(String token) implements Decision {}

    /// Start as the learner that the cluster has added.
    record Join(long clusterId, long memberId) implements Decision {}

    /// Neither is safe yet.
    record Wait(Advice advice) implements Decision {}
  }

  private final JoinPeers peers;
  private final DataDir dir;
  private final int maxLearners;
  private final WantedSize wantedSize;
  private final Timers timers;
  private final LongSupplier random;

  private Consumer<Decision> decided = _ -> {};
  private long id;
  private int size = WantedSize.UNKNOWN;
  private @Nullable Exclusion exclusion;

  /// The IDs of the other wanted members if all were empty in the previous round, else null.
  private @Nullable List<Long> emptyBefore;

  /// Whether the founder, should it lose its data, is known to ask this member before it forms a
  /// cluster. The member must not join before that (ADR 30, part 3).
  private boolean coveredByFounder;

  /// @param random uniformly distributed, and different in every process
  Joiner(
      ServerConfig config,
      PeerCalls calls,
      WantedSize wantedSize,
      Timers timers,
      LongSupplier random) {
    this.peers = new JoinPeers(config, calls, timers);
    this.dir = new DataDir(config.storage().dataDir().toAbsolutePath());
    this.maxLearners = config.cluster().maxLearners();
    this.wantedSize = wantedSize;
    this.timers = timers;
    this.random = random;
    this.id = newId();
    this.coveredByFounder = peers.self() == JoinPeers.FOUNDER;
  }

  /// Asks the peers until there is a decision or a reason to wait.
  ///
  /// @param listener is called once
  void decide(Consumer<Decision> listener) {
    decided = listener;
    emptyBefore = null;
    beginRound();
  }

  /// What the data directory says of this member's former cluster.
  @Nullable Exclusion exclusion() {
    return exclusion;
  }

  void setExclusion(@Nullable Exclusion found) {
    exclusion = found;
  }

  /// Serves [JoinMessages#STATUS_PATH]. Any thread.
  void serveStatus(PeerCalls.ResponseCallback answer) {
    var _ = timers.after(0, () -> answer.done(200, JoinMessages.encode(status())));
  }

  private Status status() {
    return new Status(peers.sender(peers.self()), id, size, null, exclusion);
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
      pause(
          Advice.raiseSize(
              peers.self() + 1,
              "the wanted size of %d does not include this member".formatted(size)));
    } else {
      peers.askAll(this::examine);
    }
  }

  private void examine(Round round) {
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
      if (cluster.leader() != status.id() || cluster.yields()) {
        continue;
      }
      if (newest != null && newest.id() != cluster.id()) {
        pause(
            Advice.waitFor(
                "%s are members of different clusters".formatted(withData), FOLLOW_THEIR_LOGS));
        return;
      }
      if (newest == null || cluster.term() > newest.term()) {
        newest = cluster;
        leader = response.getKey();
      }
    }
    // Without a leader the cluster would be a new one, which every take-over forbids.
    long revision = newest == null ? 0 : newest.revision();
    List<String> replaced = wanted(round, status -> status.provesReplaced(revision));
    List<String> removed = wanted(round, status -> Exclusion.REMOVED.equals(status.exclusion()));
    if (newest == null && !withData.isEmpty()) {
      pause(adviseWithoutLeader(round, withData));
    } else if (!replaced.isEmpty()) {
      pause(
          adviseFenced(
              replaced,
              "a restored cluster has taken over from %s, and does not run on the listed members"
                  .formatted(replaced)));
    } else if (newest != null) {
      join(round, leader, newest);
    } else if (!removed.isEmpty() && peers.self() == JoinPeers.FOUNDER) {
      pause(
          adviseFenced(
              removed,
              "a cluster has removed %s, and may run on members that are not listed"
                  .formatted(removed)));
    } else if (peers.self() == JoinPeers.FOUNDER) {
      formIfAllEmpty(round, previous);
    } else {
      String founder = peers.name(JoinPeers.FOUNDER);
      String reason = "no cluster was found, and only %s may form one".formatted(founder);
      pause(
          round.problems().containsKey(JoinPeers.FOUNDER)
              ? adviseMissing(round, List.of(JoinPeers.FOUNDER), reason)
              : Advice.waitFor(
                  reason, "take the step that the log of %s names".formatted(founder)));
    }
  }

  /// The names of the wanted members with such a status, this one included.
  private List<String> wanted(Round round, Predicate<Status> matches) {
    return IntStream.range(0, peers.count())
        .filter(index -> !JoinPeers.isBeyond(index, size))
        .mapToObj(index -> index == peers.self() ? status() : round.statuses().get(index))
        .filter(status -> status != null && matches.test(status))
        .map(status -> status.sender().name())
        .toList();
  }

  /// All listed members are empty also when the cluster has moved to others, as to another site.
  private Advice adviseFenced(List<String> members, String reason) {
    return new Advice(
        Advice.Step.JOIN_OR_UNFENCE,
        members,
        reason,
        "add this member to that cluster, without --auto-join; only if that cluster is gone for good, run `%s` on %s"
            .formatted(Fence.liftCommand(dir), String.join(", ", members)));
  }

  /// Members with data have responded, but no leader that admits members.
  private Advice adviseWithoutLeader(Round round, List<String> withData) {
    List<ClusterView> views =
        round.statuses().values().stream()
            .map(Status::cluster)
            .filter(Objects::nonNull)
            .filter(view -> !view.yields())
            .toList();
    if (views.isEmpty()) {
      return Advice.waitFor(
          "%s have given way to another cluster".formatted(withData), FOLLOW_THEIR_LOGS);
    }
    for (int index : round.problems().keySet()) {
      if (views.stream()
          .anyMatch(view -> view.leader() != 0 && view.memberAt(index) == view.leader())) {
        return adviseMissing(round, List.of(index), "only the leader admits members");
      }
    }
    return Advice.waitFor("%s have data but no leader".formatted(withData), FOLLOW_THEIR_LOGS);
  }

  private Advice adviseMissing(Round round, List<Integer> missing, String situation) {
    String reason = situation + "; " + peers.problems(round, missing);
    return missing.stream().allMatch(round::isSilent)
        ? Advice.start(peers.names(missing), reason)
        : Advice.fixSettings(peers.names(missing), reason);
  }

  static Advice unknownSize(String reason) {
    return new Advice(
        Advice.Step.FIX_SIZE, List.of(), reason, "make --auto-join-size-url give a size above 0");
  }

  private void formIfAllEmpty(Round round, @Nullable List<Long> previous) {
    if (size == WantedSize.UNKNOWN) {
      pause(unknownSize("the wanted size is 0 or cannot be read"));
      return;
    }
    if (size > peers.count()) {
      pause(
          new Advice(
              Advice.Step.FIX_SIZE,
              List.of(),
              "the wanted size is %d, but --initial-cluster lists %d"
                  .formatted(size, peers.count()),
              "lower the wanted size to " + peers.count()));
      return;
    }
    List<Long> empty = round.statuses().headMap(size).values().stream().map(Status::id).toList();
    List<Integer> missing =
        IntStream.range(1, size).filter(round.problems()::containsKey).boxed().toList();
    // A peer beyond the wanted size need not run. If it does, it must say that it is empty.
    List<Integer> unknown =
        round.problems().keySet().stream().filter(index -> !round.isSilent(index)).toList();
    if (!missing.isEmpty()) {
      pause(adviseMissing(round, missing, "a new cluster needs all wanted members"));
    } else if (!unknown.isEmpty()) {
      pause(adviseMissing(round, unknown, "a listed peer may have data"));
    } else if (empty.equals(previous)) {
      decided.accept(new Decision.Form(MemberIds.hex(newId())));
    } else {
      // The responses of one round are from different moments, and data may have moved between
      // the peers meanwhile. Two equal rounds show that all were empty at once.
      emptyBefore = empty;
      beginRound();
    }
  }

  private void join(Round round, int leader, ClusterView cluster) {
    long listed = cluster.memberAt(peers.self());
    if (listed == id) {
      decided.accept(new Decision.Join(cluster.id(), id));
      return;
    }
    coveredByFounder |= cluster.positions().stream().anyMatch(at -> at.index() >= peers.self());
    if (!coveredByFounder) {
      String founder = peers.name(JoinPeers.FOUNDER);
      String reason = founder + " has not reported a wanted size that includes this member";
      pause(
          round.problems().containsKey(JoinPeers.FOUNDER)
              ? adviseMissing(round, List.of(JoinPeers.FOUNDER), reason)
              : new Advice(
                  Advice.Step.FIX_SIZE,
                  List.of(founder),
                  reason,
                  "check that %s lists this member, and reads a wanted size of at least %d"
                      .formatted(founder, peers.self() + 1)));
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
          String text = code == 0 ? "does not respond" : "refuses: " + new String(body, UTF_8);
          String reason = "the leader %s %s".formatted(peers.name(leader), text);
          pause(
              code == JoinMessages.SETTINGS_DIFFER
                  ? Advice.fixSettings(List.of(peers.name(leader)), reason)
                  : Advice.waitFor(reason, "wait, unless the reason names a step"));
        });
  }

  private void pause(Advice advice) {
    decided.accept(new Decision.Wait(advice));
  }
}
