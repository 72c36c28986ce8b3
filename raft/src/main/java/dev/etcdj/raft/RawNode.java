package dev.etcdj.raft;

import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.confchange.ConfChange.Kind;
import dev.etcdj.raft.confchange.ConfChangeCodec;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.raft.message.Message;
import dev.etcdj.raft.tracker.Progress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// One member's consensus state machine. Single-threaded: all calls come from the owner's thread.
///
/// The owner's loop: step the messages that have arrived, tick, then while [#hasReady] take a
/// [#ready] and act on it. Many steps should share a Ready, because a leader forms its appends when
/// it is asked for one.
///
/// Storage is written asynchronously (RAFT-20..23): the owner acts on the `messages` of a Ready.
/// For each [Message.StorageAppend], in order, it makes the contents durable. When that is done, it
/// does the following, in this order: repeat the contents to the
/// [dev.etcdj.raft.log.LogReader] (snapshot, hard state, entries), install the snapshot in the
/// application if there is one, send the responses addressed to others, and [#step] those
/// addressed to this node. For each [Message.StorageApply], in order, it applies the entries,
/// calling [#applyConfChange] for configuration changes, and then steps the responses. The two
/// kinds of storage message are independent of each other.
public final class RawNode {
  /// Whether a proposal or message was taken.
  public sealed interface Outcome permits Accepted, Dropped {}

  /// Taken; says nothing about being committed.
  public record Accepted() implements Outcome {}

  /// Refused; nothing was changed, and nothing will come of it (RAFT-60, RAFT-24).
  public record Dropped(String reason) implements Outcome {}

  /// A member that [#bootstrap] writes into a fresh log (RAFT-4).
  public record Peer(long id, Bytes context) {}

  private static final Outcome LOCAL_FROM_PEER =
      new Dropped("raft: cannot step raft local message");
  private static final Outcome UNKNOWN_PEER = new Dropped("raft: cannot step as peer not found");

  private final RaftConfig config;
  private final Raft raft;
  private SoftState previousSoft;
  private HardState previousHard;

  /// Starts or restarts a node from what `config.log` holds (RAFT-3).
  public RawNode(RaftConfig config) {
    this.config = config;
    raft = new Raft(config);
    previousSoft = softState();
    previousHard = raft.hardState();
  }

  private static void require(boolean usable, String otherwise) {
    if (!usable) {
      throw new IllegalArgumentException(otherwise);
    }
  }

  /// The first entries of a cluster's log (RAFT-4), all of them committed and of term 1. An owner
  /// that makes its log with them starts a node on it as after any restart.
  ///
  /// @param peers ascending by id
  public static List<Entry> firstEntries(List<Peer> peers, ConfChangeCodec codec) {
    List<Entry> entries = new ArrayList<>();
    for (Peer peer : peers) {
      ConfChange join = joining(peer);
      entries.add(new Entry(1, entries.size() + 1, join.type(), codec.encode(join)));
    }
    return entries;
  }

  private static ConfChange joining(Peer peer) {
    return ConfChange.single(Kind.ADD_NODE, peer.id(), 0, peer.context());
  }

  /// Writes the first entries of a fresh log (RAFT-4). `peers` ascending by id.
  ///
  /// @throws IllegalArgumentException without peers, or when the log is not fresh
  public void bootstrap(List<Peer> peers) {
    require(!peers.isEmpty(), "must provide at least one peer to Bootstrap");
    require(config.environment().log().lastIndex() == 0, "can't bootstrap a nonempty Storage");
    previousHard = HardState.EMPTY;
    raft.transitionToFollower(1, 0);
    firstEntries(peers, config.environment().confChangeCodec()).forEach(raft.log::append);
    // They take effect at once, so that the node can campaign. Applying the entries repeats it.
    peers.forEach(peer -> raft.applyConfChange(joining(peer)));
    raft.log.commitTo(peers.size());
    assert raft.checkInvariants();
  }

  /// One tick of the logical clock.
  public void tick() {
    raft.tick();
    assert raft.checkInvariants();
  }

  /// Counts one tick towards the election without acting on it (RAFT-112).
  public void tickQuiesced() {
    raft.timer.tick();
  }

  /// Stands for election, unless that is not possible now (RAFT-32, RAFT-33).
  public Outcome campaign() {
    return stepInside(new Message.Hup(config.id(), config.id(), 0));
  }

  /// Proposes one normal entry.
  public Outcome propose(Bytes data) {
    Outcome outcome = raft.propose(data);
    assert raft.checkInvariants();
    return outcome;
  }

  /// Proposes several normal entries at once; all or none are taken.
  public Outcome propose(List<Bytes> data) {
    Outcome outcome = raft.propose(EntryType.NORMAL, data.toArray(Bytes[]::new));
    assert raft.checkInvariants();
    return outcome;
  }

  /// Proposes a change of the configuration. While another change is pending, it is accepted but
  /// replaced by an empty normal entry (RAFT-90).
  public Outcome proposeConfChange(ConfChange change) {
    Outcome outcome =
        raft.propose(change.type(), config.environment().confChangeCodec().encode(change));
    assert raft.checkInvariants();
    return outcome;
  }

  /// Whether a change proposed now would not be replaced by an empty entry, as far as this node
  /// knows: only the leader does.
  public boolean takesConfChange() {
    Leadership leadership = raft.leadership();
    return leadership == null || leadership.takesConfChange();
  }

  /// Whether this node leads, and a change that it has taken in this term is not committed yet.
  public boolean hasUncommittedConfChange() {
    Leadership leadership = raft.leadership();
    return leadership != null && leadership.hasUncommittedConfChange();
  }

  /// Whether the whole log is committed, as far as this node knows.
  public boolean isCommitted() {
    return raft.log.committed() == raft.log.lastIndex();
  }

  /// Whether committed entries wait until some of those handed out are applied.
  public boolean awaitsApply() {
    return raft.log.awaitsApply();
  }

  /// Storage has loaded entries that it could not return before.
  public void entriesLoaded() {
    Leadership leadership = raft.leadership();
    if (leadership != null) {
      leadership.entriesLoaded();
    }
  }

  /// The first entry in memory that this leader has yet to send to a follower that keeps up;
  /// `Long.MAX_VALUE` if there is no such follower.
  public long firstUnsent() {
    Leadership leadership = raft.leadership();
    return leadership == null ? Long.MAX_VALUE : leadership.firstUnsent();
  }

  /// Applies a committed change (RAFT-91); call it before applying later entries. An entry that was
  /// handed out before a snapshot arrived may still be applied until the snapshot is installed, but
  /// not after. Such a change has an effect on what this returns, and none on the node, which has
  /// the snapshot's configuration already.
  ///
  /// @return the configuration as of the entry that holds the change
  /// @throws RaftInvariantViolation when the change is impossible (RAFT-93, RAFT-94)
  public ConfState applyConfChange(ConfChange change) {
    ConfState after = raft.applyConfChange(change).confState();
    assert raft.checkInvariants();
    return after;
  }

  /// Takes a message from a peer, or a response that a storage message carried.
  public Outcome step(Message message) {
    if (message instanceof Message.Local && !isStorageThread(message.from())) {
      return LOCAL_FROM_PEER;
    }
    if (message instanceof Message.Response
        && !isStorageThread(message.from())
        && !raft.members().members().contains(message.from())) {
      return UNKNOWN_PEER;
    }
    return stepInside(message);
  }

  private Outcome stepInside(Message message) {
    Outcome outcome = raft.step(message);
    assert raft.checkInvariants();
    return outcome;
  }

  private static boolean isStorageThread(long from) {
    return from == Message.LOCAL_APPEND_THREAD || from == Message.LOCAL_APPLY_THREAD;
  }

  /// Whether [#ready] would give anything (RAFT-19).
  public boolean hasReady() {
    raft.flush();
    return !raft.outbox.isEmpty()
        || raft.log.hasNextEntries()
        || raft.log.nextSnapshot() != null
        || raft.log.hasNextCommitted()
        || softStateChanged()
        || hardStateChanged();
  }

  private boolean softStateChanged() {
    return raft.leader() != previousSoft.leader() || raft.role() != previousSoft.role();
  }

  private boolean hardStateChanged() {
    return raft.log.committed() != previousHard.commit() || termOrVoteChanged();
  }

  private boolean termOrVoteChanged() {
    return raft.term() != previousHard.term() || raft.vote() != previousHard.vote();
  }

  private SoftState softState() {
    return new SoftState(raft.leader(), raft.role());
  }

  /// Whether the commit index of the next Ready must be durable before the owner sends or applies
  /// anything more. That is so when it commits a configuration change among two voters: a removed
  /// voter exits, and if the other one restarted with an older commit index, it would wait for that
  /// voter forever.
  public boolean mustSyncCommit() {
    return raft.hasTwoVoters()
        && raft.hasCommittedConfChangeAfter(
            Math.max(previousHard.commit(), raft.log.firstIndex() - 1));
  }

  /// Everything that has become due since the last Ready. The caller must act on it.
  public Ready ready() {
    raft.flush();
    List<Entry> entries = raft.log.nextEntries();
    List<Entry> committed = raft.log.nextCommitted();
    SoftState soft = softStateChanged() ? softState() : null;
    boolean mustSync = !entries.isEmpty() || termOrVoteChanged();
    HardState hard = hardStateChanged() ? raft.hardState() : null;
    Snapshot snapshot = raft.log.nextSnapshot();
    List<Message> messages = raft.outbox.takeNow();
    List<Message> deferred = takeWhenDurable();
    addStorageAppend(messages, entries, hard, snapshot, deferred);
    addStorageApply(messages, committed);
    if (soft != null) {
      previousSoft = soft;
    }
    if (hard != null) {
      previousHard = hard;
    }
    raft.log.handOver();
    if (!committed.isEmpty()) {
      raft.log.acceptApplying(committed);
    }
    assert raft.checkInvariants();
    return new Ready(
        soft, hard, raft.outbox.takeReadStates(), entries, snapshot, committed, messages, mustSync);
  }

  private List<Message> takeWhenDurable() {
    List<Message> deferred = raft.outbox.takeWhenDurable();
    Leadership leadership = raft.leadership();
    Message ack = leadership == null ? null : leadership.takeSelfAck();
    if (ack != null) {
      deferred.add(ack);
    }
    return deferred;
  }

  private void addStorageAppend(
      List<Message> messages,
      List<Entry> entries,
      @Nullable HardState hard,
      @Nullable Snapshot snapshot,
      List<Message> responses) {
    if (entries.isEmpty() && hard == null && snapshot == null && responses.isEmpty()) {
      return;
    }
    Message response = storageAppendResponse(snapshot);
    if (response != null) {
      responses.add(response);
    }
    messages.add(
        new Message.StorageAppend(
            config.id(), Message.LOCAL_APPEND_THREAD, 0, entries, hard, snapshot, responses));
  }

  /// Attests the whole unstable log whenever there is any, even if this batch adds no entries: an
  /// earlier attestation has no effect if the term has changed since (RAFT-22).
  private @Nullable Message storageAppendResponse(@Nullable Snapshot snapshot) {
    boolean attests = raft.log.hasUnstableEntries();
    if (!attests && snapshot == null) {
      return null;
    }
    return new Message.StorageAppendResponse(
        Message.LOCAL_APPEND_THREAD,
        config.id(),
        raft.term(),
        attests ? raft.log.lastIndex() : 0,
        attests ? raft.log.lastTerm() : 0,
        snapshot);
  }

  private void addStorageApply(List<Message> messages, List<Entry> committed) {
    if (committed.isEmpty()) {
      return;
    }
    Message applied =
        new Message.StorageApplyResponse(Message.LOCAL_APPLY_THREAD, config.id(), 0, committed);
    messages.add(
        new Message.StorageApply(
            config.id(), Message.LOCAL_APPLY_THREAD, 0, committed, List.of(applied)));
  }

  /// The last message to `id` was not delivered (RAFT-55).
  public void reportUnreachable(long id) {
    stepInside(new Message.Unreachable(id, config.id(), 0));
  }

  /// Says whether the snapshot reached `id` (RAFT-66). The owner must call this for each
  /// [Message.InstallSnapshot] of a Ready (RAFT-17).
  public void reportSnapshot(long id, boolean failed) {
    stepInside(new Message.SnapshotStatus(id, config.id(), 0, failed));
  }

  /// Asks the leader to hand over to `transferee` (RAFT-80..82).
  public void transferLeader(long transferee) {
    stepInside(new Message.TransferLeader(transferee, config.id(), 0));
  }

  /// Forgets who leads, without another term: this node grants its vote again before the election
  /// timeout is over. A leader that lives is followed again at its next message.
  public void forgetLeader() {
    stepInside(new Message.ForgetLeader(config.id(), config.id(), 0));
  }

  /// Whether this node cannot campaign yet, because a leader's lease may rest on it (ADR 36).
  /// [#forgetLeader] does not change that.
  public boolean isBoundByPromise() {
    return raft.isBoundByPromise();
  }

  /// The present term.
  public long term() {
    return raft.term();
  }

  /// Whether this node leads and is handing over, and so refuses proposals (RAFT-81).
  public boolean isTransferringLeadership() {
    Leadership leadership = raft.leadership();
    return leadership != null && leadership.transferee() != 0;
  }

  /// For how many ticks this node has led without hearing from a quorum; 0 when it does not lead.
  /// A check of the quorum (RAFT-43) lets that grow to two election timeouts.
  public long quorumSilentTicks() {
    Leadership leadership = raft.leadership();
    return leadership == null ? 0 : leadership.tracker().quorumSilentTicks();
  }

  /// Asks for a [ReadState] with `context`. Without a leader, or when messages are lost, there is
  /// no answer and the caller must ask again (RAFT-76). The answer is valid only for reads that
  /// began before this call, so a context must never be used again for later ones.
  public void readIndex(Bytes context) {
    stepInside(new Message.ReadIndex(0, config.id(), 0, context));
  }

  /// The state of the node as it is now.
  public Status status() {
    Map<Long, Status.ProgressView> progress = new LinkedHashMap<>();
    Leadership leadership = raft.leadership();
    if (leadership != null) {
      for (Progress each : leadership.tracker().all()) {
        progress.put(each.id(), view(each));
      }
    }
    return new Status(
        config.id(),
        raft.hardState(),
        softState(),
        raft.log.applied(),
        raft.log.lastIndex(),
        raft.members().confState(),
        progress);
  }

  private Status.ProgressView view(Progress of) {
    return new Status.ProgressView(
        of.match(),
        of.next(),
        of.state().toString(),
        of.recentlyActive(),
        raft.members().isLearner(of.id()));
  }

  /// The state machine itself, for tests of this package.
  Raft raft() {
    return raft;
  }
}
