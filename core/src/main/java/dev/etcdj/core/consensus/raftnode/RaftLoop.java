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

/// Drives the Raft state machine: ticks it, passes inputs to it, and dispatches each `Ready`. The
/// package documentation lists the state that this loop owns.
public final class RaftLoop implements Agent, RaftHandle {
  /// The maximum number of inputs that one iteration takes from the inbox or the proposal queue, so
  /// that ticks and storage responses do not starve.
  private static final int MAX_INPUTS_PER_ITERATION = 1024;

  private final RawNode node;
  private final ReadyPump pump;
  private final LogCompactor logCompactor;
  private final LeadershipTransfer transfer;
  private final LeaderLoss leaderLoss;
  private final DeferredConfChanges deferredChanges;
  private final SnapshotRetries snapshotRetries;
  private final EarlyCampaign earlyCampaign;
  private final RaftEvents events;
  private final LongSupplier nanoClock;
  private final Runnable wake;
  private final Runnable invoke;
  private final TickSchedule schedule;
  private final StaleLeaderDetector staleLeader;
  private final LongAdder lateHeartbeats = new LongAdder();

  /// Holds peer messages and ReadIndex requests.
  private final Inbox inbox;

  /// Holds client proposals. It is not polled while no leader is known, during a leader transfer,
  /// or while the WAL writer is behind.
  private final ProposalQueue proposals;

  /// Holds the inputs that must never be dropped, mainly responses from the WAL writer and the
  /// apply loop. It needs no limit, because the work submitted to them bounds its size.
  private final Queue<Input> internalInputs = new ConcurrentLinkedQueue<>();

  private final AgentGuard guard = new AgentGuard("raft-loop");

  @OwnedBy("raft-loop")
  private final List<Bytes> batch = new ArrayList<>();

  @OwnedBy("raft-loop")
  private final List<Input.FromClient> batchInputs = new ArrayList<>();

  @OwnedBy("raft-loop")
  private long lastKnownLeader;

  // Written by raft-loop, read by any thread.
  private volatile RaftView view;

  /// Whether the loop cannot continue some work until more entries are applied. Written by
  /// raft-loop, read by the threads that report applied entries.
  private volatile boolean awaitsApply;
  private volatile long syncStallNanos;

  /// Whether all entries are durable and committed. Written by raft-loop, read by proposing
  /// threads.
  private volatile boolean idle;

  /// Whether entries wait for an fsync. Written by raft-loop, read by background tasks.
  private volatile boolean syncing;

  /// The timing of the loop's ticks.
  ///
  /// @param nanoClock a monotonic clock
  /// @param electionTicks the minimum election timeout
  public record Ticks(LongSupplier nanoClock, long intervalNanos, int electionTicks) {}

  /// The limits of the loop's queues.
  ///
  /// @param count the maximum length of the proposal queue and of the inbox; it is rounded up to a
  ///     power of two
  /// @param proposalBytes the maximum bytes of queued proposals, and of queued appends; a single
  ///     one may exceed it
  public record Capacity(int count, long proposalBytes) {}

  /// @param wake wakes this agent's thread
  /// @param invoke runs this agent on the calling thread if it is asleep, and otherwise wakes it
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
    this.deferredChanges = new DeferredConfChanges(node);
    this.snapshotRetries = new SnapshotRetries(node, ticks.electionTicks());
    this.earlyCampaign = new EarlyCampaign(node);
    this.events = events;
    this.nanoClock = ticks.nanoClock();
    this.wake = wake;
    this.invoke = invoke;
    this.schedule = new TickSchedule(ticks);
    this.staleLeader = new StaleLeaderDetector(ticks);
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
    pump.connect(guard, this::submitInternal, node::step, this::onSnapshotSending);
    logCompactor.connect(this::submitInternal);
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
      return runIteration();
    } finally {
      guard.leave();
    }
  }

  private boolean runIteration() {
    boolean worked = tick();
    worked |= takeInternalInputs();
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
    return worked | updateAwaitsApply();
  }

  /// Updates `awaitsApply`, and returns true if it has just been set. The loop must then run again,
  /// because a response that arrived before the flag was set did not wake it.
  private boolean updateAwaitsApply() {
    boolean before = awaitsApply;
    boolean now =
        node.awaitsApply() || pump.awaitsApply() || isFull() || deferredChanges.isWaiting();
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

  /// Returns whether entries must be applied before the in-memory log accepts more.
  private boolean isFull() {
    return logCompactor.isFull(pump.unwrittenBytes());
  }

  /// Returns the number of heartbeats that this member sent late as the leader, for metrics.
  public long lateHeartbeats() {
    return lateHeartbeats.sum();
  }

  private boolean tick() {
    long now = nanoClock.getAsLong();
    pump.startIteration(now);
    if (schedule.nanosUntilDue(now) > 0) {
      return false;
    }
    if (schedule.isPaused(now)) {
      // This must precede the tick, which ends the pause for callers of mayHaveSuccessor().
      staleLeader.startSuspecting();
    }
    long lateNanos = schedule.take(now);
    if (lateNanos > schedule.intervalNanos() && view().isLeader()) {
      lateHeartbeats.increment();
    }
    node.tick();
    staleLeader.tick(node.quorumSilentTicks());
    transfer.tick();
    leaderLoss.tick();
    snapshotRetries.tick();
    pump.tick();
    logCompactor.tick(now);
    syncStallNanos = pump.syncStallNanos(now);
    return true;
  }

  private boolean takeInternalInputs() {
    boolean any = false;
    for (Input input = internalInputs.poll(); input != null; input = internalInputs.poll()) {
      take(input);
      any = true;
    }
    return any;
  }

  private boolean takeInputs() {
    int taken = 0;
    while (taken < MAX_INPUTS_PER_ITERATION) {
      Input input = inbox.poll();
      if (input == null) {
        break;
      }
      taken++;
      take(input);
    }
    return taken > 0;
  }

  /// Proposes the queued proposals. Consecutive normal entries are batched into one append.
  private boolean takeProposals() {
    int taken = 0;
    while (taken < MAX_INPUTS_PER_ITERATION) {
      Input.FromClient released = deferredChanges.poll();
      Input.FromClient input = released != null ? released : proposals.poll();
      if (input == null) {
        break;
      }
      taken++;
      if (deferredChanges.deferOrDrop(input)) {
        continue;
      }
      if (!input.listener().mayProposeIn(node.term())) {
        continue;
      }
      switch (input) {
        case Input.Proposal proposal -> {
          batch.add(proposal.data());
          batchInputs.add(proposal);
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
    dropIfRefused(node.propose(List.copyOf(batch)), batchInputs);
    batch.clear();
    batchInputs.clear();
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
      case Input.MatchIndexesRequest(CompletableFuture<Map<Long, Long>> result) ->
          result.complete(matches());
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
      case Input.ChangeConfiguration(ConfChange change, CompletableFuture<ConfState> result) -> {
        ConfState confState = node.applyConfChange(change);
        change.changes().stream()
            .filter(single -> single.kind() == ConfChange.Kind.REMOVE_NODE)
            .forEach(single -> removed(single.nodeId()));
        result.complete(confState);
      }
      case Input.Checkpointed(Checkpoint checkpoint) -> logCompactor.checkpointed(checkpoint, pump);
      case Input.CheckpointFailed() -> logCompactor.checkpointFailed();
    }
  }

  private void removed(long id) {
    leaderLoss.removed(id);
    snapshotRetries.removed(id);
  }

  private void onSnapshotSending(long to) {
    logCompactor.snapshotSending(to, nanoClock.getAsLong());
    snapshotRetries.sending(to);
  }

  /// Handles the outcome of a snapshot, and proposes an empty entry after a successful one. An etcd
  /// member counts entries as applied, but not a snapshot. Until it applies another entry, it
  /// considers itself far behind and refuses every write, including the one with which it joins.
  private void snapshotSent(long to, boolean failed) {
    snapshotRetries.sent(to, failed);
    if (failed) {
      logCompactor.snapshotFailed(to);
    } else if (node.status().softState().role() == Role.LEADER) {
      // Raft drops this only during a leader transfer or if the log is full. In both cases other
      // entries follow anyway.
      var _ = node.propose(List.of(Bytes.EMPTY));
    }
  }

  private Map<Long, Long> matches() {
    Map<Long, Long> matches = new HashMap<>();
    node.status().progress().forEach((id, member) -> matches.put(id, member.match()));
    return matches;
  }

  /// Passes a peer's message to Raft. A forwarded proposal waits in the proposal queue instead:
  ///
  /// - during a leader transfer, or if it is a membership change that must be deferred, because
  ///   Raft would drop it without notifying the sender;
  /// - while the WAL writer is behind, because the backlog would grow until it blocks heartbeats;
  /// - while the in-memory log is full.
  ///
  /// If that queue is full, the proposal is dropped, as if the network had lost it.
  private void received(Message message) {
    leaderLoss.messageReceived(message.from());
    if (message instanceof Message.TimeoutNow) {
      events.timeoutNowReceived(message.term());
    }
    if (message instanceof Message.Propose proposal
        && (node.isTransferringLeadership()
            || pump.isLogBehind()
            || isFull()
            || deferredChanges.mustDefer(proposal))) {
      var _ = proposals.offer(new Input.Forwarded(proposal));
    } else if (!mustDropAppend(message)) {
      node.step(message);
    }
  }

  /// Returns whether this follower must drop an append. It does so if its WAL or apply loop is
  /// behind and the entries have reached its memory limit. The leader treats them as lost and sends
  /// them again.
  ///
  /// While the WAL's queue is full, even empty appends are dropped. That can last as long as the
  /// disk is full, and their responses would fill [ReadyPump] and block the responses to
  /// heartbeats.
  private boolean mustDropAppend(Message message) {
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
    while (pump.acceptsReady() && node.hasReady()) {
      worked = true;
      boolean mustSyncCommit = node.mustSyncCommit();
      Ready ready = node.ready();
      if (node.isTransferringLeadership()) {
        staleLeader.startSuspecting();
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
      transfer.beforeViewChange(now);
      events.changed(before, now);
      transfer.afterViewChange(now);
    }
  }

  /// Queues an input that must not be dropped. Two kinds of input do not wake the loop, because the
  /// wake-up would cost more than it gains: applied entries that the loop is not waiting for, and
  /// writes that needed no fsync and carry no responses. A later iteration handles them.
  private void submitInternal(Input input) {
    internalInputs.add(input);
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
              Input.MatchIndexesRequest _,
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

  /// Returns whether a write waits for this member's WAL or apply loop. A write that waits only for
  /// other members does not count. Thread-safe.
  public boolean hasWaitingWrites(long appliedIndex) {
    return syncing || appliedIndex < view.committed();
  }

  /// Queues a proposal. If no other write is in flight, the calling thread runs the loop itself.
  /// Otherwise it only wakes the loop, so that concurrent proposals are batched.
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
    for (int i = 0; i < messages.size(); i++) {
      if (inbox.offer(new Input.Received(messages.get(i)))) {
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

  /// Uses the queue that never drops inputs, because a lost report would leave the follower's
  /// progress in the snapshot state forever. At most 16 reports are outstanding.
  @Override
  public void reportSnapshot(long id, boolean failed) {
    submitInternal(new Input.SnapshotReport(id, failed));
  }

  /// Shortens the first election timeout (RAFT-112). Thread-safe.
  public void advanceTicks(int ticks) {
    offer(new Input.AdvanceTicks(ticks));
  }

  /// Starts an election if no leader is known and this member may campaign (RAFT-33). Thread-safe.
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
    submitInternal(new Input.TransferLeadership(id, reason, outcome));
    return outcome;
  }

  @Override
  public CompletableFuture<Map<Long, Long>> matchIndexes() {
    CompletableFuture<Map<Long, Long>> matches = new CompletableFuture<>();
    submitInternal(new Input.MatchIndexesRequest(matches));
    return matches;
  }

  @Override
  public CompletableFuture<ConfState> applyConfChange(ConfChange change) {
    CompletableFuture<ConfState> result = new CompletableFuture<>();
    submitInternal(new Input.ChangeConfiguration(change, result));
    return result;
  }

  @Override
  public RaftView view() {
    return view;
  }

  @Override
  public long syncStallNanos() {
    return syncStallNanos;
  }

  /// Returns when the next tick is due. The simulation counts ticks by the changes of this value.
  public long nextTickNanos() {
    return schedule.nextNanos();
  }

  @Override
  public long pausedNanos() {
    return schedule.pausedNanos(nanoClock.getAsLong());
  }

  @Override
  public boolean mayHaveSuccessor() {
    return schedule.isPaused(nanoClock.getAsLong()) || staleLeader.mayBeStale();
  }
}
