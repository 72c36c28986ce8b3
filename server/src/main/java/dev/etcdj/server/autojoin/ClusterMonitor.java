package dev.etcdj.server.autojoin;

import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.server.autojoin.JoinMessages.Status;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.joinfiles.AutoJoinFiles.Taken;
import dev.etcdj.server.durable.joinfiles.OperatorRequest;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/// Watches the cluster from one member with data, by asking all listed members in rounds. It
/// decides whether the member may serve clients, advises the operator, and checks the operator's
/// requests against that advice. All state belongs to the timers' thread.
final class ClusterMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterMonitor.class);
  private static final long CALM_PERIOD_NANOS = 10_000_000_000L;
  private static final long TROUBLE_PERIOD_NANOS = 1_000_000_000L;
  private static final long BACKUP_PERIOD_NANOS = 60_000_000_000L;
  private static final int ROUNDS_PER_LOG_LINE = 10;
  private static final String NOT_SERVING = "this member serves no clients yet";

  /// After so many election timeouts, a state is not merely a slow election or a slow follower.
  private static final int PATIENCE_ELECTIONS = 5;

  private final JoinPeers peers;
  private final AutoJoin.Parts parts;
  private final JoinContext context;
  private final MemberActions actions;
  private final Supplier<Status> status;
  private final AdviceLog log;
  private final boolean joining;
  private final boolean emptyLog;
  private final boolean hasBackup;
  private final long patienceNanos;
  private final long startNanos;

  private int size = WantedSize.UNKNOWN;
  private boolean asking;
  private boolean troubled = true;
  private long lastRoundNanos;
  private long leaderSeenNanos;

  /// See [Survey#endedTerm]; from the last round.
  private long endedTerm;

  /// Whether the last round found no cluster that prevails over this one. The backup reads it.
  private volatile boolean unopposed;

  /// Since when every round has found this cluster live and another one prevailing; else null.
  private @Nullable Long outrankedSinceNanos;

  /// The members to whose cluster this one yields. Their silence does not end that, because they
  /// may only be restarting.
  private List<Integer> yieldsTo = List.of();

  /// Whether the last round could not rule out that this founder runs on an old copy of its volume.
  private boolean mayBeOldCopy;

  private boolean serving;
  private long backupRevision;
  private long nextBackupReadNanos;

  /// The operator's request, until a round that began after it has answered it.
  private @Nullable Taken request;

  ClusterMonitor(
      ServerConfig config,
      JoinPeers peers,
      AutoJoin.Parts parts,
      JoinContext context,
      MemberActions actions,
      Supplier<Status> status,
      boolean emptyLog) {
    this.peers = peers;
    this.parts = parts;
    this.context = context;
    this.actions = actions;
    this.status = status;
    this.log = new AdviceLog(context.advice(), ROUNDS_PER_LOG_LINE);
    this.joining = context.files().isJoining();
    this.emptyLog = emptyLog;
    this.hasBackup = config.backup().enabled();
    this.patienceNanos = PATIENCE_ELECTIONS * config.timing().electionNanos();
    this.startNanos = parts.nanoClock().getAsLong();
    this.leaderSeenNanos = startNanos;
    this.nextBackupReadNanos = startNanos;
    this.lastRoundNanos = startNanos - CALM_PERIOD_NANOS;
  }

  /// Whether this member has given way to another cluster.
  boolean yields() {
    return !yieldsTo.isEmpty();
  }

  /// Whether this member's cluster may admit members and write to the backup. Any thread.
  boolean isUnopposed() {
    return unopposed;
  }

  /// A learner never campaigns, so it remembers a leader that is gone or has stepped down.
  boolean hasLeader() {
    RaftView view = parts.raft().view();
    Member leader = parts.membership().member(view.leader());
    return leader != null && parts.isConnected(leader) && (isVoter() || view.term() != endedTerm);
  }

  void check(int wanted) {
    size = wanted;
    if (actions.isStopping()) {
      return;
    }
    if (!serving && unopposed && !mayBeOldCopy && (!joining || hasJoined())) {
      serving = true;
      actions.serve();
    }
    long now = parts.nanoClock().getAsLong();
    if (hasLeader()) {
      leaderSeenNanos = now;
      backupRevision = 0;
      nextBackupReadNanos = now;
    } else if (now - leaderSeenNanos > patienceNanos / 2 && now - nextBackupReadNanos >= 0) {
      nextBackupReadNanos = now + BACKUP_PERIOD_NANOS;
      context.blocking().execute(this::readBackup);
    }
    if (request == null) {
      actions.lookForRequest(this::requested);
    }
    boolean urgent = troubled || !serving || !hasLeader() || request != null;
    if (!asking && now - lastRoundNanos >= (urgent ? TROUBLE_PERIOD_NANOS : CALM_PERIOD_NANOS)) {
      asking = true;
      Taken asked = request;
      peers.askAll(
          round ->
              examine(
                  new Survey(
                      peers,
                      status.get(),
                      round,
                      hasLeader(),
                      hasBackup,
                      parts.membership()::isRemoved),
                  asked));
    }
  }

  private void requested(MemberActions.Requested found) {
    request = found.taken();
    backupRevision = Math.max(backupRevision, found.newestInBackup());
  }

  /// Runs on the blocking executor.
  private void readBackup() {
    try {
      long revision = context.backup().newestRevision();
      parts.run(() -> backupRevision = revision);
    } catch (IOException | RuntimeException e) {
      LOG.atWarn()
          .addKeyValue("error", e.getMessage())
          .log("auto-join: cannot tell whether the backup has more than the members");
    }
  }

  /// A founder that served alone would acknowledge writes that only one disk holds.
  private boolean hasJoined() {
    return isVoter()
        && (size == 1
            || parts.membership().members().stream().filter(m -> !m.learner()).count() > 1);
  }

  private boolean isVoter() {
    Member self = parts.membership().member(parts.membership().self());
    return self != null && !self.learner();
  }

  private boolean isLogEmpty() {
    return emptyLog && parts.raft().view().committed() == 0;
  }

  private void examine(Survey survey, @Nullable Taken asked) {
    long now = parts.nanoClock().getAsLong();
    asking = false;
    lastRoundNanos = now;
    if (actions.isStopping()) {
      return;
    }
    endedTerm = survey.endedTerm();
    compareClusters(survey, now);
    boolean leaderless = now - leaderSeenNanos > patienceNanos;
    if (serving && yields()) {
      actions.restart("another cluster prevails over this member's");
    } else if (leaderless && isLogEmpty() && !survey.isExpected()) {
      // It has promised nothing, and its data directory would keep a new cluster from forming.
      actions.restartRemoved("no cluster expects this member any more", 0);
    } else {
      Advice advice = advise(survey, leaderless, now);
      // A request that comes early waits until there is advice to compare it with.
      if (asked != null && (advice != null || (hasLeader() && unopposed))) {
        request = null;
        answer(asked, advice, survey);
      }
    }
  }

  private void compareClusters(Survey survey, long now) {
    List<Integer> winners = survey.winners();
    if (!survey.mayBeRivals(yieldsTo)) {
      yieldsTo = List.of();
    }
    // A cluster without a quorum serves nothing anyway, and may prevail once it has one.
    boolean outranked = !winners.isEmpty() && survey.isLive();
    if (!outranked) {
      outrankedSinceNanos = null;
    } else if (outrankedSinceNanos == null) {
      outrankedSinceNanos = now;
    } else if (now - outrankedSinceNanos > patienceNanos) {
      yieldsTo = winners;
    }
    unopposed = winners.isEmpty() && !yields();
    mayBeOldCopy = mayBeOldCopy(survey, now);
    troubled = yields() || survey.hasRival() || !survey.missing(size).isEmpty();
  }

  /// A founder's volume from before the others joined is a quorum by itself. Only the other wanted
  /// members can tell that the cluster has moved on, so one of them must respond. A size that stays
  /// unknown does not keep a cluster of one from serving: its source may need that cluster.
  private boolean mayBeOldCopy(Survey survey, long now) {
    Membership membership = parts.membership();
    if (membership.hasRemovedAny()
        || membership.members().stream().filter(m -> !m.learner()).count() > 1) {
      return false;
    }
    return size == WantedSize.UNKNOWN
        ? now - startNanos < patienceNanos
        : size > 1 && survey.missing(size).size() >= size - 1;
  }

  /// Logs and returns the advice; null if there is none.
  private @Nullable Advice advise(Survey survey, boolean leaderless, long now) {
    if (yields()) {
      return give(
          Level.ERROR,
          "another cluster prevails, so this member serves no clients",
          survey.adviseYielding(yieldsTo));
    }
    if (leaderless && isLogEmpty() && survey.findsLeader()) {
      // It learns who the members are only from the leader's first snapshot.
      return give(Level.INFO, NOT_SERVING, adviseJoining(survey));
    }
    if (leaderless) {
      Advice advice = survey.adviseWithoutLeader(size, backupRevision);
      boolean lost = advice.step() == Advice.Step.RECOVER_QUORUM;
      return give(
          Level.ERROR, lost ? "the cluster has no quorum" : "this member has no leader", advice);
    }
    if (!serving && unopposed && hasLeader() && now - startNanos > patienceNanos) {
      return give(Level.INFO, NOT_SERVING, adviseJoining(survey));
    }
    log.clear();
    return null;
  }

  private Advice adviseJoining(Survey survey) {
    if (!isVoter()) {
      return Advice.waitFor("it is a learner that catches up", "wait until the leader promotes it");
    }
    String reason = "a new cluster needs a second voter, unless the wanted size is 1";
    if (size == WantedSize.UNKNOWN) {
      return Joiner.unknownSize(reason + ", and that size is 0 or cannot be read");
    }
    return survey.adviseSoleVoter(size, reason);
  }

  private Advice give(Level level, String message, Advice advice) {
    log.give(level, message, advice);
    return advice;
  }

  private void answer(Taken asked, @Nullable Advice advice, Survey survey) {
    OperatorRequest wanted = asked.request();
    boolean advised =
        advice != null
            && advice.step() == Advice.Step.of(wanted)
            && advice.members().equals(List.of(peers.name(peers.self())));
    if (wanted == OperatorRequest.RECOVER_QUORUM && (hasLeader() || survey.findsLeader())) {
      actions.refuse(wanted, "the cluster has a leader");
    } else if (wanted == OperatorRequest.RECOVER_QUORUM && isLogEmpty()) {
      actions.refuse(wanted, "this member has no data yet");
    } else if (!advised && !asked.force()) {
      actions.refuse(
          wanted,
          advice == null
              ? "this member belongs to a working cluster"
              : advice.reason() + ". Instead: " + advice.remedy());
    } else if (wanted == OperatorRequest.SET_ASIDE) {
      actions.restartEmpty();
    } else {
      actions.recover(survey.highestRevision(), backupRevision);
    }
  }
}
