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

/// Drives the Raft state machine: ticks it, passes inputs to it, and dispatches each `Ready`.
/// Several threads may run this loop, one at a time; the package documentation lists them.
public final class RaftLoop implements Agent, RaftHandle {
  /// The maximum number of inputs that one iteration takes from the inbox, and also from the
  /// proposal queue. Without a limit, a steady flow of inputs would delay ticks and the responses
  /// of the WAL writer and the apply loop.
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
  private final Runnable runInlineOrWake;
  private final TickSchedule schedule;
  private final StaleLeaderDetector staleLeader;
  private final LongAdder lateHeartbeats = new LongAdder();

  /// Holds peer messages, ReadIndex requests, and other inputs that may be dropped under overload.
  private final Inbox inbox;

  /// Holds this member's proposals, and the proposals forwarded by peers that have to wait. The
  /// loop polls this queue only while [#mayPropose] is true.
  private final ProposalQueue proposals;

  /// Holds the inputs that must never be dropped, mainly responses from the WAL writer and the
  /// apply loop. The queue needs no limit, because each response belongs to work that was submitted
  /// earlier, and the amount of that work is limited.
  private final Queue<Input> internalInputs = new ConcurrentLinkedQueue<>();

  private final AgentGuard guard = new AgentGuard("raft-loop");

  @OwnedBy("raft-loop")
  private final List<Bytes> batch = new ArrayList<>();

  @OwnedBy("raft-loop")
  private final List<Input.Proposed> batchInputs = new ArrayList<>();

  @OwnedBy("raft-loop")
  private long lastKnownLeader;

  // Written by raft-loop, read by any thread.
  private volatile RaftView view;

  /// Whether the Raft loop is waiting for more entries to be applied, and must therefore be woken
  /// when they are. Written by raft-loop, read by the threads that report applied entries.
  private volatile boolean awaitsApply;
  private volatile long syncStallNanos;

  /// Whether all entries in the log are durable and committed. Written by raft-loop, read by the
  /// threads that propose entries.
  private volatile boolean idle;

  /// Whether any WAL append is waiting for an fsync. Written by raft-loop, read by the callers of
  /// [#hasWaitingWrites].
  private volatile boolean syncing;

  /// The timing of Raft's ticks.
  ///
  /// @param nanoClock a monotonic clock
  /// @param intervalNanos the time between two ticks, which is the heartbeat interval
  /// @param electionTicks the minimum election timeout, in ticks
  public record Ticks(LongSupplier nanoClock, long intervalNanos, int electionTicks) {}

  /// The limits of the loop's two bounded queues: the proposal queue, and the inbox for peer
  /// messages.
  ///
  /// @param count the maximum length of each queue; it is rounded up to a power of two
  /// @param proposalBytes the maximum total size of the queued proposals, and separately of the
  ///     queued append messages; a single proposal or message may be larger
  public record Capacity(int count, long proposalBytes) {}

  /// @param wake wakes the Raft loop's own thread
  /// @param runInlineOrWake runs the loop on the calling thread if the loop's own thread is asleep,
  ///     and otherwise acts like `wake`
  public RaftLoop(
      RawNode node,
      ReadyPump pump,
      LogCompactor logCompactor,
      RaftEvents events,
      Ticks ticks,
      Runnable wake,
      Runnable runInlineOrWake,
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
    this.runInlineOrWake = runInlineOrWake;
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

  /// Updates `awaitsApply`, and returns true if the flag has just changed to true. The loop must
  /// then run another iteration before it sleeps, because the apply loop may have queued a response
  /// while the flag was false, and such a response does not wake the Raft loop.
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

  /// Returns whether the in-memory log has exceeded its size limit. Proposals then wait until
  /// entries have been applied and evicted from memory.
  private boolean isFull() {
    return logCompactor.isFull(pump.unwrittenBytes());
  }

  /// Returns how often this member, as the leader, sent its heartbeats more than one heartbeat
  /// interval late. A metric reports this number.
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
      // This must come before schedule.take(), after which isPaused() is false. Otherwise a
      // concurrent call of mayHaveSuccessor() could see neither the pause nor the suspicion.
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
    if (!mayPropose()) {
      proposals.removeEnded();
    }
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

  /// Passes queued proposals to Raft, and returns whether there were any. Consecutive normal
  /// entries from this member are batched into one append.
  private boolean takeProposals() {
    int taken = 0;
    while (taken < MAX_INPUTS_PER_ITERATION) {
      Input.Proposed released = deferredChanges.poll();
      Input.Proposed input = released != null ? released : proposals.poll();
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

  private static void dropIfRefused(RawNode.Outcome outcome, List<Input.Proposed> inputs) {
    switch (outcome) {
      case RawNode.Accepted() -> {}
      case RawNode.Dropped(String _) -> inputs.forEach(input -> input.listener().dropped());
    }
  }

  private void take(Input input) {
    switch (input) {
      case Input.Proposed _ ->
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

  /// Handles the outcome of sending a snapshot to a follower. After a success, the leader proposes
  /// an empty entry, in case the follower runs etcd. etcd does not advance the applied index that
  /// it checks before a write when it installs a snapshot. Until it applies another entry, it
  /// therefore considers itself far behind and refuses every write, including the write that it
  /// needs to finish joining the cluster.
  private void snapshotSent(long to, boolean failed) {
    snapshotRetries.sent(to, failed);
    if (failed) {
      logCompactor.snapshotFailed(to);
    } else if (node.status().softState().role() == Role.LEADER) {
      // Raft drops an empty proposal only during a leader transfer, or if this leader was removed
      // from the cluster. A new leader then normally appends its own empty entry.
      var _ = node.propose(List.of(Bytes.EMPTY));
    }
  }

  private Map<Long, Long> matches() {
    Map<Long, Long> matches = new HashMap<>();
    node.status().progress().forEach((id, member) -> matches.put(id, member.match()));
    return matches;
  }

  /// Passes a peer's message to Raft, unless it is an append that [#mustDropAppend] rejects. A
  /// proposal that a peer has forwarded goes to the proposal queue instead in these cases:
  ///
  /// - A leader transfer is in progress, or the proposal is a membership change that must wait for
  ///   the previous change. Raft would drop the proposal without notifying the sender.
  /// - The WAL writer's queue is full. More appends would fill [ReadyPump], which would then stop
  ///   sending heartbeats.
  /// - The in-memory log is full.
  ///
  /// If the proposal queue is full, the proposal is dropped, as if the network had lost it.
  private void received(Message message) {
    leaderLoss.messageReceived(message.from());
    if (message instanceof Message.TimeoutNow) {
      events.timeoutNowReceived(message.term());
    }
    if (message instanceof Message.Propose proposal
        && (node.isTransferringLeadership()
            || pump.isWalBehind()
            || isFull()
            || deferredChanges.mustDefer(proposal))) {
      var _ = proposals.offer(new Input.Forwarded(proposal));
    } else if (!mustDropAppend(message)) {
      node.step(message);
    }
  }

  /// Returns whether `message` is an append that this follower must drop. The leader treats a
  /// dropped append as lost and sends the entries again. There are two cases:
  ///
  /// - The WAL writer's queue is full. Even empty appends are then dropped. The queue can stay full
  ///   for as long as the disk is full, and the responses to the appends would accumulate in
  ///   [ReadyPump] until it could not send responses to heartbeats.
  /// - The append has entries, the in-memory log has exceeded a follower's size limit, and earlier
  ///   entries are still waiting to be written or applied.
  private boolean mustDropAppend(Message message) {
    if (!(message instanceof Message.Append append)) {
      return false;
    }
    if (pump.isWalBehind()) {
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
      // A commit index normally needs no fsync, except for a membership change in a cluster of two
      // voters. Suppose that B is removed and exits. If A crashes and loses the commit index, A
      // still counts B as a voter and can never win an election. Call mustSyncCommit() before
      // ready(), which resets it.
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

  /// Queues an input that must not be dropped, and usually wakes the loop. Two kinds of input are
  /// not worth the cost of a wake-up, and wait for the next iteration: a report of applied entries
  /// that the loop is not waiting for, and a report of a WAL write that needed no fsync and has no
  /// responses to send.
  private void submitInternal(Input input) {
    internalInputs.add(input);
    boolean urgent =
        switch (input) {
          case Input.Applied _ -> awaitsApply;
          case Input.Written(Message.StorageAppend work, boolean durable) ->
              durable || !work.responses().isEmpty();
          case Input.Proposed _,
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

  /// Returns whether any write is waiting for this member's fsync or apply loop. A write that is
  /// waiting only for other members does not count. Thread-safe.
  public boolean hasWaitingWrites(long appliedIndex) {
    return syncing || appliedIndex < view.committed();
  }

  /// Queues a proposal, and returns false if the queue is full. If no other write is in flight, the
  /// calling thread tries to run the Raft loop itself, which saves context switches. Otherwise the
  /// calling thread only wakes the loop, so that concurrent proposals are batched.
  private boolean offerProposal(Input.Proposed input) {
    boolean taken = proposals.offer(input);
    (idle ? runInlineOrWake : wake).run();
    return taken;
  }

  @Override
  public boolean propose(Bytes data, ProposalListener listener) {
    return offerProposal(new Input.Proposal(data, listener));
  }

  @Override
  public boolean proposeConfChange(ConfChange change, ProposalListener listener) {
    return offerProposal(new Input.ConfProposal(change, listener));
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
    runInlineOrWake.run();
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

  /// Queues the report in `internalInputs`, which never drops an input. If the report were lost,
  /// Raft would wait for the snapshot forever and send this follower no more entries. The queue
  /// stays small, because at most 16 snapshots are sent at a time.
  @Override
  public void reportSnapshot(long id, boolean failed) {
    submitInternal(new Input.SnapshotReport(id, failed));
  }

  /// Advances Raft's election timer by `ticks`, so that the first election after startup begins
  /// sooner (RAFT-112). Thread-safe.
  public void advanceTicks(int ticks) {
    offer(new Input.AdvanceTicks(ticks));
  }

  /// Requests an election without waiting for the election timeout. Nothing happens if a leader is
  /// known, if [EarlyCampaign] is backing off, or if Raft refuses to campaign (RAFT-33).
  /// Thread-safe.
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

  /// Returns the time at which the next tick is due. The simulation uses this to count ticks,
  /// because the value changes with each tick.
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
