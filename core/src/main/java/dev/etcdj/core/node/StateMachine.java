package dev.etcdj.core.node;

import dev.etcdj.core.consensus.propose.Connections;
import dev.etcdj.core.consensus.propose.LeaderHistory;
import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.consensus.propose.RequestIds;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.propose.Waiters;
import dev.etcdj.core.consensus.raftnode.RaftEvents;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.consensus.read.AppliedWaits;
import dev.etcdj.core.consensus.read.CommittedWait;
import dev.etcdj.core.consensus.read.LinearizableReads;
import dev.etcdj.core.lease.Lessor;
import dev.etcdj.core.membership.PeerDirectory;
import dev.etcdj.core.statemachine.apply.Applier;
import dev.etcdj.core.statemachine.apply.ApplyListener;
import dev.etcdj.core.statemachine.apply.ApplyLoop;
import dev.etcdj.core.statemachine.apply.SnapshotInstaller;
import dev.etcdj.core.statemachine.space.IndexMemory;
import dev.etcdj.core.statemachine.space.IndexSpace;
import dev.etcdj.core.statemachine.space.StoreSpace;
import dev.etcdj.core.statemachine.state.AlarmStore;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.core.statemachine.state.LeaseListener;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.mvcc.IndexTooLargeException;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.ReadState;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.function.LongSupplier;

/// Creates and connects the replicated state, the apply loop, the [Proposer] for writes, and
/// [LinearizableReads] for reads. This class accesses Raft only through a [RaftHandle].
///
/// The code that creates a state machine must run the agents [#applyLoop] and [#timers], and must
/// forward the Raft loop's events to the [RaftEvents] methods of this class.
public final class StateMachine implements RaftEvents {
  private static final long READ_RETRY_NANOS = 500_000_000L;

  private final Lessor lessor;
  private final ReplicatedState state;
  private final RequestIds ids;
  private final Waiters waiters;
  private final StoreSpace space;
  private final Applier applier;
  private final ApplyLoop applyLoop;
  private final Timers timers;
  private final LeaderHistory leaderHistory;
  private final Proposer proposer;
  private final AppliedWaits appliedWaits;
  private final LinearizableReads reads;
  private final CommittedWait committedWait;
  private final Listener listener;

  /// The IDs of this member and its cluster.
  ///
  /// @param randomInt the source of random numbers from which the first request ID is chosen
  public record Identity(long member, long cluster, IntUnaryOperator randomInt) {}

  /// The storage of the replicated state.
  ///
  /// @param file the store's path, for error messages
  /// @param openKv opens the key-value store on `backend`, and attaches each stored key that has a
  ///     lease to that lease in the given [LeaseStore]
  /// @param installer creates the installer that replaces the state with a snapshot from the leader
  /// @param logDisk reports whether the WAL's disk is full
  public record Storage(
      Backend backend,
      Path file,
      Function<LeaseStore, KvStore> openKv,
      Function<ReplicatedState, SnapshotInstaller> installer,
      StoreSpace.LogDisk logDisk) {}

  /// The objects through which the state machine interacts with the other members.
  ///
  /// @param directory is notified of membership changes
  /// @param connections reports which members are connected, and since when
  public record Peers(RaftHandle raft, PeerDirectory directory, Connections connections) {}

  /// The clock, and the callbacks that wake the apply loop and the timers.
  ///
  /// @param nanoClock a monotonic clock
  /// @param wakeApply is called when the apply loop has new work
  /// @param wakeTimers is called when [Timers] has new work
  public record Scheduling(LongSupplier nanoClock, Runnable wakeApply, Runnable wakeTimers) {}

  /// Receives the events of a state machine.
  public interface Listener {
    /// Returns the listener to notify of lease changes. An override may wrap `next` to observe the
    /// changes, and must forward each change to `next`.
    default LeaseListener wrapLeaseListener(LeaseListener next) {
      return next;
    }

    /// Returns the listener that measures how long each entry takes to apply.
    default ApplyListener applyListener() {
      return ApplyListener.NONE;
    }

    /// Called on the apply loop when this member is the leader and has applied the first entry of
    /// its term.
    default void termBegan() {}
  }

  public StateMachine(
      NodeConfig config,
      NodeLimits limits,
      Identity identity,
      Storage storage,
      Peers peers,
      Scheduling scheduling,
      Listener listener) {
    this.listener = listener;
    LongSupplier clock = scheduling.nanoClock();
    RaftHandle raft = peers.raft();
    long electionNanos = config.timing().electionNanos();

    LeaseStore leases =
        new LeaseStore(LeaseStore.minTtlSeconds(TimeUnit.NANOSECONDS.toMillis(electionNanos)));
    this.lessor =
        new Lessor(
            leases,
            () -> applier().appliedIndex(),
            clock,
            electionNanos,
            config.timing().leaseCheckpointNanos());
    leases.listen(listener.wrapLeaseListener(lessor));
    ClusterMembership membership =
        new ClusterMembership(
            identity.member(),
            identity.cluster(),
            config.requests().maxLearners(),
            peers.directory());
    if (config.role().replica()) {
      membership.serveAsReplica();
    }
    this.state =
        new ReplicatedState(
            storage.backend(),
            leases,
            new AlarmStore(),
            membership,
            () -> openKv(storage, leases, limits));

    this.ids = new RequestIds(identity.member(), identity.randomInt());
    this.waiters = new Waiters(ids, limits.requests().proposals());
    this.space =
        new StoreSpace(
            state,
            storage.file(),
            storage.logDisk(),
            config.requests().quotaBackendBytes(),
            new IndexSpace(
                () -> state.kv().indexBytes() + leases.heapBytes(),
                membership,
                limits.index().bytes(),
                limits.index().maxBytes()),
            this::raiseNoSpace,
            scheduling.wakeApply());
    this.applier =
        new Applier(
            state,
            raft::applyConfChange,
            new RaftpbConfChangeCodec(),
            waiters,
            space,
            this::termBegan,
            listener.applyListener());
    this.applyLoop =
        new ApplyLoop(
            applier,
            storage.installer().apply(state),
            space::mayApply,
            limits.queues().apply(),
            scheduling.wakeApply());

    this.timers = new Timers(clock, scheduling.wakeTimers());
    this.leaderHistory = new LeaderHistory(clock);
    this.proposer =
        new Proposer(
            new Proposer.Limits(
                config.requests().maxRequestBytes(),
                config.timing().requestTimeoutNanos(),
                electionNanos),
            raft,
            membership,
            waiters,
            leaderHistory,
            peers.connections(),
            clock);
    this.appliedWaits = new AppliedWaits(applier::appliedIndex);
    applyLoop.onApplied(appliedWaits::applied);
    this.reads =
        new LinearizableReads(
            new LinearizableReads.Limits(
                READ_RETRY_NANOS, config.timing().requestTimeoutNanos(), limits.requests().reads()),
            raft,
            membership,
            ids,
            appliedWaits,
            applier::appliedTerm,
            clock);
    this.committedWait = new CommittedWait(raft, appliedWaits, timers);
  }

  private static KvStore openKv(Storage storage, LeaseStore leases, NodeLimits limits) {
    try {
      return storage.openKv().apply(leases);
    } catch (IndexTooLargeException e) {
      String message = IndexMemory.of(storage.backend()).describe(limits.index().bytes());
      throw new StorageException(storage.file(), -1, message, e);
    }
  }

  /// Starts the timers that retry and time out pending proposals and reads.
  public void start() {
    proposer.start(timers);
    reads.start(timers);
  }

  /// Fails the pending requests, and refuses all later ones. Thread-safe.
  public void stop() {
    proposer.stop();
    reads.stop();
  }

  @Override
  public void changed(RaftView before, RaftView now) {
    leaderHistory.changed(now);
    lessor.leadershipChanged(now);
    if (now.leaderChanges() != before.leaderChanges()) {
      reads.leaderChanged();
    }
  }

  @Override
  public void readStates(List<ReadState> states) {
    states.forEach(reads::onReadState);
  }

  private void raiseNoSpace(Runnable onComplete) {
    proposer.raiseNoSpace(onComplete);
  }

  /// Called on the apply loop, on leaders and followers, after the first entry of `term` has been
  /// applied.
  private void termBegan(long term) {
    proposer.termBegan(term);
    reads.termBegan();
    if (lessor.termBegan(term)) {
      listener.termBegan();
    }
  }

  public Lessor lessor() {
    return lessor;
  }

  public ReplicatedState state() {
    return state;
  }

  public ClusterMembership membership() {
    return state.membership();
  }

  public RequestIds ids() {
    return ids;
  }

  public Waiters waiters() {
    return waiters;
  }

  public StoreSpace space() {
    return space;
  }

  public Applier applier() {
    return applier;
  }

  public ApplyLoop applyLoop() {
    return applyLoop;
  }

  public Timers timers() {
    return timers;
  }

  public LeaderHistory leaderHistory() {
    return leaderHistory;
  }

  public Proposer proposer() {
    return proposer;
  }

  public AppliedWaits appliedWaits() {
    return appliedWaits;
  }

  public LinearizableReads reads() {
    return reads;
  }

  public CommittedWait committedWait() {
    return committedWait;
  }
}
