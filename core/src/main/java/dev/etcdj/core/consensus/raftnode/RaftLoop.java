package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.core.agent.Agent;
import dev.etcdj.core.agent.AgentGuard;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.Ready;
import dev.etcdj.raft.Role;
import dev.etcdj.raft.SoftState;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.message.Message;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/// Drives the consensus state machine: ticks it, feeds it what came in, and hands on what is
/// ready. See the package for what it owns.
public final class RaftLoop implements Agent, RaftHandle {
  /// Most inputs of one kind taken in a turn, so that ticks and storage answers never starve.
  private static final int MAX_INPUTS_PER_TURN = 1024;

  private final RawNode node;
  private final ReadyPump pump;
  private final LogCompactor logCompactor;
  private final LeadershipTransfer transfer;
  private final LeaderLoss leaderLoss;
  private final HeldChanges heldChanges;
  private final SnapshotRetries snapshotRetries;
  private final EarlyCampaign earlyCampaign;
  private final RaftEvents events;
  private final LongSupplier nanoClock;
  private final Runnable wake;
  private final Runnable invoke;
  private final TickSchedule schedule;
  private final LeaderDoubt doubt;
  private final LongAdder lateHeartbeats = new LongAdder();

  /// From peers and for reads.
  private final Inbox inbox;

  /// From clients. Not looked at while no leader is known, while leadership is handed over, or
  /// while the log writer is behind.
  private final ProposalQueue proposals;

  /// From the log writer and the apply loop. Bounded by what was handed to them, so it needs no
  /// limit of its own; an answer must never be refused.
  private final Queue<Input> answers = new ConcurrentLinkedQueue<>();

  private final AgentGuard guard = new AgentGuard("raft-loop");

  @OwnedBy("raft-loop")
  private final List<Bytes> batch = new ArrayList<>();

  @OwnedBy("raft-loop")
  private final List<Input.FromClient> batched = new ArrayList<>();

  @OwnedBy("raft-loop")
  private long lastKnownLeader;

  // Written by raft-loop, read by any thread.
  private volatile RaftView view;

  /// Whether raft hands out nothing more until something is applied. Written by raft-loop, read by
  /// whoever answers.
  private volatile boolean awaitsApply;
  private volatile long syncStallNanos;

  /// Whether all entries are durable and committed. Written by raft-loop, read by clients.
  private volatile boolean idle;

  /// Whether entries wait for the WAL. Written by raft-loop, read by background work.
  private volatile boolean syncing;

  /// When the loop ticks.
  ///
  /// @param nanoClock monotonic
  /// @param electionTicks shortest election timeout
  public record Ticks(LongSupplier nanoClock, long intervalNanos, int electionTicks) {}

  /// What may wait for the loop.
  ///
  /// @param count most client proposals, and most other inputs; the queues round it up to a power
  ///     of two
  /// @param proposalBytes most bytes of client proposals, and of appends; one is always taken
  public record Capacity(int count, long proposalBytes) {}

  /// @param wake makes this agent's thread look for work
  /// @param invoke does this agent's work on the calling thread if the agent sleeps, else wakes it
  public RaftLoop(
      RawNode node,
      ReadyPump pump,
      LogCompactor logCompactor,
      RaftEvents events,
      Ticks ticks,
      Runnable wake,
      Runnable invoke,
      Capacity capacity) {
    this.node = node;
    this.pump = pump;
    this.logCompactor = logCompactor;
    this.transfer = new LeadershipTransfer(node, pump.peers(), events, ticks.electionTicks());
    this.leaderLoss = new LeaderLoss(node, ticks.electionTicks());
    this.heldChanges = new HeldChanges(node);
    this.snapshotRetries = new SnapshotRetries(node, ticks.electionTicks());
    this.earlyCampaign = new EarlyCampaign(node);
    this.events = events;
    this.nanoClock = ticks.nanoClock();
    this.wake = wake;
    this.invoke = invoke;
    this.schedule = new TickSchedule(ticks);
    this.doubt = new LeaderDoubt(ticks);
    this.inbox = new Inbox(capacity.count(), capacity.proposalBytes());
    this.proposals = new ProposalQueue(capacity.count(), capacity.proposalBytes());
    var status = node.status();
    this.view =
        new RaftView(
            status.id(),
            status.softState().leader(),
            status.softState().role(),
            status.hardState().term(),
            status.hardState().commit(),
            0);
    pump.connect(guard, this::answer, node::step, this::snapshotLeaves);
    logCompactor.connect(this::answer);
  }

  @Override
  public String name() {
    return "raft-loop";
  }

  @Override
  public long nanosUntilDue() {
    return schedule.nanosUntilDue(nanoClock.getAsLong());
  }

  @Override
  public boolean doWork() {
    guard.enter();
    try {
      return turn();
    } finally {
      guard.leave();
    }
  }

  private boolean turn() {
    boolean worked = tick();
    worked |= takeAnswers();
    worked |= takeInputs();
    inbox.releasePolled();
    worked |= pump.retry();
    worked |= handleReady();
    if (mayPropose() && takeProposals()) {
      worked = true;
      handleReady();
    }
    if (syncing == pump.isDurable()) {
      syncing = !pump.isDurable();
    }
    boolean nowIdle = pump.isDurable() && node.isCommitted();
    if (idle != nowIdle) {
      idle = nowIdle;
    }
    return worked | nowAwaitsApply();
  }

  /// An answer that came before `awaitsApply` was set woke nobody: another turn looks for it.
  private boolean nowAwaitsApply() {
    boolean before = awaitsApply;
    boolean now = node.awaitsApply() || pump.awaitsApply() || isFull() || heldChanges.isWaiting();
    if (before != now) {
      awaitsApply = now;
    }
    return now && !before;
  }

  private boolean mayPropose() {
    return view.hasLeader()
        && !node.isTransferringLeadership()
        && pump.acceptsProposals()
        && !isFull();
  }

  /// Whether the log takes no more before entries are applied.
  private boolean isFull() {
    return logCompactor.isFull(pump.unwrittenBytes());
  }

  /// Heartbeats that this member sent late as the leader, for metrics.
  public long lateHeartbeats() {
    return lateHeartbeats.sum();
  }

  private boolean tick() {
    long now = nanoClock.getAsLong();
    pump.turnBegins(now);
    if (schedule.nanosUntilDue(now) > 0) {
      return false;
    }
    if (schedule.isPaused(now)) {
      // Before the pause is over for those who ask.
      doubt.begin();
    }
    long lateNanos = schedule.take(now);
    if (lateNanos > schedule.intervalNanos() && view().isLeader()) {
      lateHeartbeats.increment();
    }
    node.tick();
    doubt.tick(node.quorumSilentTicks());
    transfer.tick();
    leaderLoss.tick();
    snapshotRetries.tick();
    pump.tick();
    logCompactor.tick(now);
    syncStallNanos = pump.syncStallNanos(now);
    return true;
  }

  private boolean takeAnswers() {
    boolean any = false;
    for (Input answer = answers.poll(); answer != null; answer = answers.poll()) {
      take(answer);
      any = true;
    }
    return any;
  }

  private boolean takeInputs() {
    int taken = 0;
    while (taken < MAX_INPUTS_PER_TURN) {
      Input input = inbox.poll();
      if (input == null) {
        break;
      }
      taken++;
      take(input);
    }
    return taken > 0;
  }

  /// Normal entries that wait together are proposed together: one append for all of them.
  private boolean takeProposals() {
    int taken = 0;
    while (taken < MAX_INPUTS_PER_TURN) {
      Input.FromClient released = heldChanges.next();
      Input.FromClient input = released != null ? released : proposals.poll();
      if (input == null) {
        break;
      }
      taken++;
      if (heldChanges.hold(input)) {
        continue;
      }
      if (!input.listener().mayProposeIn(node.term())) {
        continue;
      }
      switch (input) {
        case Input.Proposal proposal -> {
          batch.add(proposal.data());
          batched.add(proposal);
        }
        case Input.ConfProposal proposal -> {
          proposeBatch();
          dropIfRefused(node.proposeConfChange(proposal.change()), List.of(proposal));
        }
        case Input.Forwarded(Message.Propose message) -> {
          proposeBatch();
          node.step(message);
        }
      }
    }
    proposeBatch();
    return taken > 0;
  }

  private void proposeBatch() {
    if (batch.isEmpty()) {
      return;
    }
    dropIfRefused(node.propose(List.copyOf(batch)), batched);
    batch.clear();
    batched.clear();
  }

  private static void dropIfRefused(RawNode.Outcome outcome, List<Input.FromClient> inputs) {
    switch (outcome) {
      case RawNode.Accepted() -> {}
      case RawNode.Dropped(String _) -> inputs.forEach(input -> input.listener().dropped());
    }
  }

  private void take(Input input) {
    switch (input) {
      case Input.FromClient _ ->
          throw new IllegalStateException("client proposals have a queue of their own");
      case Input.ReadIndexRequest(Bytes context) -> node.readIndex(context);
      case Input.Received(Message message) -> received(message);
      case Input.Unreachable(long id) -> node.reportUnreachable(id);
      case Input.Gone(long id) -> leaderLoss.gone(id);
      case Input.SnapshotReport(long id, boolean failed) -> snapshotSent(id, failed);
      case Input.Transfer(long to) -> node.transferLeader(to);
      case Input.TransferLeadership(long to, TransferReason reason, var outcome) ->
          transfer.begin(to, reason, outcome);
      case Input.AskMatchIndexes(CompletableFuture<Map<Long, Long>> answer) ->
          answer.complete(matches());
      case Input.AdvanceTicks(int ticks) -> {
        for (int i = 0; i < ticks; i++) {
          node.tickQuiesced();
        }
      }
      case Input.Campaign() -> earlyCampaign.request(pump.isDurable());
      case Input.Written(Message.StorageAppend work, boolean durable) ->
          pump.written(work, durable);
      case Input.Applied(Message.StorageApply work) -> applied(work);
      case Input.EntriesLoaded() -> node.entriesLoaded();
      case Input.ChangeConfiguration(ConfChange change, CompletableFuture<ConfState> inForce) -> {
        ConfState confState = node.applyConfChange(change);
        change.changes().stream()
            .filter(single -> single.kind() == ConfChange.Kind.REMOVE_NODE)
            .forEach(single -> removed(single.nodeId()));
        inForce.complete(confState);
      }
      case Input.Checkpointed(Checkpoint checkpoint) -> logCompactor.checkpointed(checkpoint, pump);
      case Input.CheckpointFailed() -> logCompactor.checkpointFailed();
    }
  }

  private void removed(long id) {
    leaderLoss.removed(id);
    snapshotRetries.removed(id);
  }

  private void snapshotLeaves(long to) {
    logCompactor.snapshotLeaves(to, nanoClock.getAsLong());
    snapshotRetries.sending(to);
  }

  /// A member of etcd counts entries as applied, but not a snapshot. Until an entry follows it, the
  /// member seems to itself far behind and refuses every write, also the one by which it joins.
  private void snapshotSent(long to, boolean failed) {
    snapshotRetries.sent(to, failed);
    if (failed) {
      logCompactor.snapshotFailed(to);
    } else if (node.status().softState().role() == Role.LEADER) {
      // Refused only in a hand-over or with a full log, and either brings entries of its own.
      var _ = node.propose(List.of(Bytes.EMPTY));
    }
  }

  private Map<Long, Long> matches() {
    Map<Long, Long> matches = new HashMap<>();
    node.status().progress().forEach((id, member) -> matches.put(id, member.match()));
    return matches;
  }

  /// A leader refuses proposals while it hands over, and changes of the members that come too soon,
  /// without telling the member that has sent them on, so these wait with those of its own clients.
  /// So they do while the disk is behind: they would pile up until no heartbeat leaves any more.
  /// And so while the log in memory is full. A full queue loses them, as a network may.
  private void received(Message message) {
    leaderLoss.heard(message.from());
    if (message instanceof Message.TimeoutNow) {
      events.askedToLead(message.term());
    }
    if (message instanceof Message.Propose proposal
        && (node.isTransferringLeadership()
            || pump.isLogBehind()
            || isFull()
            || heldChanges.comesTooSoon(proposal))) {
      var _ = proposals.offer(new Input.Forwarded(proposal));
    } else if (!mustWait(message)) {
      node.step(message);
    }
  }

  /// A follower whose WAL or apply loop is behind takes no further entries once they fill its
  /// memory. To the leader it is as if they had been lost: it sends them again.
  ///
  /// The WAL's queue can stay full for as long as its disk does. Even empty appends are dropped
  /// then, because their responses would fill the pump and keep heartbeats from being answered.
  private boolean mustWait(Message message) {
    if (!(message instanceof Message.Append append)) {
      return false;
    }
    if (pump.isLogBehind()) {
      return true;
    }
    return !append.entries().isEmpty()
        && (node.awaitsApply() || pump.unwrittenBytes() > 0)
        && logCompactor.isFullAsFollower(pump.unwrittenBytes());
  }

  private void applied(Message.StorageApply work) {
    for (Message response : work.responses()) {
      node.step(response);
    }
    if (!work.entries().isEmpty()) {
      logCompactor.applied(work.entries());
    }
  }

  private boolean handleReady() {
    boolean worked = false;
    while (pump.accepts() && node.hasReady()) {
      worked = true;
      boolean mustSyncCommit = node.mustSyncCommit();
      Ready ready = node.ready();
      if (node.isTransferringLeadership()) {
        doubt.begin();
        transfer.sending(ready.messages());
      }
      publish(ready);
      if (!ready.readStates().isEmpty()) {
        events.readStates(ready.readStates());
      }
      if (mustSyncCommit) {
        pump.handleAfterSync(ready);
      } else {
        pump.handle(ready);
      }
    }
    return worked;
  }

  private void publish(Ready ready) {
    SoftState soft = ready.softState();
    var hard = ready.hardState();
    if (soft == null && hard == null) {
      return;
    }
    RaftView before = view;
    long leader = soft == null ? before.leader() : soft.leader();
    long changes = before.leaderChanges();
    if (leader != 0 && (leader != lastKnownLeader || !before.hasLeader())) {
      lastKnownLeader = leader;
      changes++;
    }
    RaftView now =
        new RaftView(
            before.self(),
            leader,
            soft == null ? before.role() : soft.role(),
            hard == null ? before.term() : hard.term(),
            hard == null ? before.committed() : hard.commit(),
            changes);
    view = now;
    if (soft != null || now.term() != before.term()) {
      transfer.changing(now);
      events.changed(before, now);
      transfer.changed(now);
    }
  }

  /// That something is applied, or written without a promise that waits for it, is taken note of
  /// in a later turn: a wake-up of its own would cost more than it is worth.
  private void answer(Input input) {
    answers.add(input);
    boolean urgent =
        switch (input) {
          case Input.Applied _ -> awaitsApply;
          case Input.Written(Message.StorageAppend work, boolean durable) ->
              durable || !work.responses().isEmpty();
          case Input.FromClient _,
              Input.ReadIndexRequest _,
              Input.Received _,
              Input.Unreachable _,
              Input.Gone _,
              Input.SnapshotReport _,
              Input.Transfer _,
              Input.TransferLeadership _,
              Input.AskMatchIndexes _,
              Input.AdvanceTicks _,
              Input.Campaign _,
              Input.EntriesLoaded _,
              Input.ChangeConfiguration _,
              Input.Checkpointed _,
              Input.CheckpointFailed _ ->
              true;
        };
    if (urgent) {
      wake.run();
    }
  }

  private boolean offer(Input input) {
    boolean taken = inbox.offer(input);
    wake.run();
    return taken;
  }

  /// Whether a write waits for this member: for its WAL, or to be applied. One that waits only for
  /// the other members does not count. Any thread.
  public boolean hasWaitingWrites(long appliedIndex) {
    return syncing || appliedIndex < view.committed();
  }

  /// A lone client's thread takes its proposal through raft itself. While others are on their way
  /// it only wakes the loop, so that those that come together are proposed together.
  private boolean offerFromClient(Input.FromClient input) {
    boolean taken = proposals.offer(input);
    (idle ? invoke : wake).run();
    return taken;
  }

  @Override
  public boolean propose(Bytes data, ProposalListener listener) {
    return offerFromClient(new Input.Proposal(data, listener));
  }

  @Override
  public boolean proposeConfChange(ConfChange change, ProposalListener listener) {
    return offerFromClient(new Input.ConfProposal(change, listener));
  }

  @Override
  public boolean readIndex(Bytes context) {
    return offer(new Input.ReadIndexRequest(context));
  }

  @Override
  public int step(List<Message> messages) {
    int taken = 0;
    for (int at = 0; at < messages.size(); at++) {
      if (inbox.offer(new Input.Received(messages.get(at)))) {
        taken++;
      }
    }
    invoke.run();
    return taken;
  }

  @Override
  public void reportUnreachable(long id) {
    offer(new Input.Unreachable(id));
  }

  @Override
  public void reportGone(long id) {
    offer(new Input.Gone(id));
  }

  /// Goes with the answers: a report that is lost would leave the follower's progress in the
  /// snapshot state for good. At most 16 are outstanding.
  @Override
  public void reportSnapshot(long id, boolean failed) {
    answer(new Input.SnapshotReport(id, failed));
  }

  /// Skips part of the first election wait (RAFT-112). Any thread.
  public void advanceTicks(int ticks) {
    offer(new Input.AdvanceTicks(ticks));
  }

  /// Stands for election if nobody leads and this member can (RAFT-33). Any thread.
  public void campaign() {
    offer(new Input.Campaign());
  }

  @Override
  public void transferLeader(long id) {
    offer(new Input.Transfer(id));
  }

  @Override
  public CompletableFuture<Boolean> transferLeadership(long id, TransferReason reason) {
    CompletableFuture<Boolean> outcome = new CompletableFuture<>();
    answer(new Input.TransferLeadership(id, reason, outcome));
    return outcome;
  }

  @Override
  public CompletableFuture<Map<Long, Long>> matchIndexes() {
    CompletableFuture<Map<Long, Long>> matches = new CompletableFuture<>();
    answer(new Input.AskMatchIndexes(matches));
    return matches;
  }

  @Override
  public CompletableFuture<ConfState> applyConfChange(ConfChange change) {
    CompletableFuture<ConfState> inForce = new CompletableFuture<>();
    answer(new Input.ChangeConfiguration(change, inForce));
    return inForce;
  }

  @Override
  public RaftView view() {
    return view;
  }

  @Override
  public long syncStallNanos() {
    return syncStallNanos;
  }

  /// When the next tick is due. It changes with each tick, which the simulation counts.
  public long nextTickNanos() {
    return schedule.nextNanos();
  }

  @Override
  public long pausedNanos() {
    return schedule.pausedNanos(nanoClock.getAsLong());
  }

  @Override
  public boolean mayHaveSuccessor() {
    return schedule.isPaused(nanoClock.getAsLong()) || doubt.doubts();
  }
}
