package dev.etcdj.server.backup.upload;

import dev.etcdj.raft.log.Entry;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupEntry;
import dev.etcdj.server.backup.archive.LogHeader;
import dev.etcdj.server.backup.archive.SnapshotManifest;
import dev.etcdj.server.backup.archive.TakeOver;
import dev.etcdj.server.backup.upload.BackupBuffer.Applied;
import dev.etcdj.server.backup.upload.BackupClock.Reading;
import dev.etcdj.server.backup.upload.BackupOwnership.Verdict;
import dev.etcdj.server.backup.upload.NextObject.Upload;
import dev.etcdj.server.durable.Fence;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Follows the newest log object of the backup, and appends to it when it is this member's turn.
///
/// The leader uploads. Another member does so when the backup has stalled: the leader may be etcd's
/// or cut off from the store. Members need not agree on that, because only one of them can create
/// the next object. One thread calls [#step]; the other methods are for any thread.
public final class BackupUploader {
  private static final Logger LOG = LoggerFactory.getLogger(BackupUploader.class);

  /// How often [#tick] is called.
  public static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /// A follower uploads when an object is overdue for this long.
  static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(3);

  /// A follower that is behind cannot recognize its own cluster's log for about this long.
  private static final long DOUBT_NANOS = TimeUnit.SECONDS.toNanos(10);

  /// After this many collisions in a row a member waits for the interval before it tries again.
  private static final int MAX_COLLISIONS = 4;

  private final Backup backup;
  private final BackupSource member;
  private final LongSupplier random;
  private final BackupBuffer buffer;
  private final BackupClock clock;
  private final BackupHead known;
  private final BackupOwnership ownership;
  private final BackupReport report;
  private final BackupSnapshots snapshots;
  private final ChainMonitor monitor;
  private final PendingCommand snapshotRequest = new PendingCommand("snapshot");
  private final PendingCommand claimRequest = new PendingCommand("claim");

  /// Of the last step; null before the first.
  private @Nullable Verdict verdict;

  /// Since when `verdict` has held while this member followed its cluster without a gap, and the
  /// newest log object and the buffer's gaps then.
  private long verdictNanos;

  private long verdictSequence;
  private long verdictGaps;

  /// The last entry that the latest verdict has seen.
  private long verdictIndex;

  /// The last object that this member has written, without its entries.
  private @Nullable Upload written;

  /// Whether this member wrote the newest log object, as far as it knows.
  private boolean isUploader;

  /// This member has found a break, and the log does not say so yet.
  private boolean isBroken;

  /// Creations that have failed since this member last wrote an object.
  private int collisions;

  /// The object of the last collision, and how many there were for it.
  private long collidedSequence;

  private int collisionsAtSequence;

  /// This member has just written an object, and has entries that did not fit into it.
  private boolean isContinuing;

  private boolean isStoreChecked;
  private boolean awaitsSnapshot;
  private boolean isSnapshotForRequest;
  private boolean isClaimMade;

  /// The timeline whose cluster the operator wants to replace. It counts while `isClaimMade`.
  private long claimedTimelineId;

  /// Whether that cluster was uploading when the claim was made.
  private boolean isOwnerAlive;

  /// When the backup last had all entries of this member.
  private long caughtUpNanos;

  /// When the last step began.
  private long stepNanos;

  private BooleanSupplier mayUpload = () -> true;

  /// Null unless [#obeyTakeOvers] was called.
  private @Nullable TakeOverCheck takeOvers;

  /// @param random draws the IDs of timelines
  /// @param tasks runs snapshots, expiry and checks, each beside the steps and the other tasks
  public record Seams(
      LongSupplier nanoClock, InstantSource wallClock, LongSupplier random, Executor tasks) {}

  /// @param memoryBytes limit of the buffered entries and of all copies that uploads make
  public BackupUploader(
      Backup backup, BackupSource member, long memoryBytes, long retentionNanos, Seams seams) {
    this.backup = backup;
    this.member = member;
    this.random = seams.random();
    this.buffer = new BackupBuffer(memoryBytes);
    this.clock = new BackupClock(member, seams.nanoClock(), seams.wallClock());
    this.known = new BackupHead(backup, seams.nanoClock());
    this.ownership = new BackupOwnership(member);
    this.report = new BackupReport(seams.nanoClock(), backup::isAborted);
    this.snapshots =
        new BackupSnapshots(backup, member, retentionNanos, buffer.partBytes(), seams, report);
    this.monitor = new ChainMonitor(backup, member, buffer, seams, report);
    this.caughtUpNanos = clock.nanos();
    this.stepNanos = caughtUpNanos;
  }

  /// Leaves the backup alone while another cluster may prevail. Call it before the first step.
  public void onlyWhile(BooleanSupplier isUnopposed) {
    mayUpload = isUnopposed;
  }

  /// Raises `fence` when the backup says that another cluster has replaced this one. Call it before
  /// the first step.
  ///
  /// @return completes when the first check has ended without such a proof
  public CompletableFuture<Void> obeyTakeOvers(Fence fence) {
    TakeOverCheck check = new TakeOverCheck(backup, member, fence, clock::nanos);
    takeOvers = check;
    return check.passed();
  }

  /// Buffers an entry that the member has just applied.
  public void applied(Entry entry, long revision) {
    add(entry, revision, clock.isLate(entry));
  }

  /// Buffers an entry that the member applied before it restarted.
  ///
  /// @param revision 0 if unknown
  public void recovered(Entry entry, long revision) {
    add(entry, revision, true);
  }

  private void add(Entry entry, long revision, boolean isLate) {
    Reading now = clock.read();
    buffer.add(new Applied(new BackupEntry(entry, revision, now.millis()), now, isLate));
  }

  /// Watches the clocks and the leader. Call it every [#TICK_NANOS], also while a step blocks.
  public void tick() {
    clock.tick();
  }

  /// Reads what others have uploaded, and uploads at most one log object. It logs and counts the
  /// failure that it throws.
  ///
  /// @param flush uploads the buffered entries whichever member's turn it is
  /// @return whether the next step should follow at once
  public boolean step(boolean flush) throws IOException {
    long began = clock.nanos();
    try {
      if (takeOvers != null && takeOvers.run(ownership.claims())) {
        endRequests("this member was replaced or removed, and is about to exit");
        return false;
      }
      if (!mayUpload.getAsBoolean()) {
        String reason = "another cluster may prevail over this member's";
        isUploader = false;
        known.forget();
        report.waiting(reason, "take the step that auto-join logs");
        endRequests(reason);
        return false;
      }
      String keyProblem = backup.keyFileProblem(known.snapshot());
      report.keyFile(keyProblem);
      if (keyProblem != null) {
        endRequests(keyProblem);
      }
      boolean isUrgent = attempt(flush);
      conclude(flush);
      return isUrgent;
    } catch (IOException | RuntimeException | LinkageError e) {
      known.forget();
      report.stepFailed(e);
      endRequests(BackupReport.text(e));
      throw e;
    } finally {
      stepNanos = began;
      report.observe(isUploader, known.snapshot());
    }
  }

  private boolean attempt(boolean flush) throws IOException {
    if (!ownership.isCopy()) {
      // Every member does it at its start, because it would delay its first upload.
      checkStore();
    }
    boolean hasListed = refresh();
    if (!hasListed && plan(flush) == null) {
      isContinuing = false;
      return false;
    }
    if (!hasListed && !(isUploader && isContinuing)) {
      known.confirm(isUploader);
    }
    // The entries are taken after the last read, so that the object has all that it can.
    Upload upload = plan(flush);
    isContinuing = false;
    return upload != null && append(upload);
  }

  private void checkStore() throws IOException {
    if (!isStoreChecked) {
      backup.requireConditionalWrites(random.getAsLong());
      isStoreChecked = true;
    }
  }

  /// Leaves the proof for the cluster of the last timeline, unless this one was replaced meanwhile.
  ///
  /// @return whether the next timeline may begin
  private boolean takeOver() throws IOException {
    if (takeOvers != null && takeOvers.runNow(ownership.claims())) {
      return false;
    }
    LogHeader head = known.header();
    if (head != null) {
      TakeOver.recordBefore(
          backup,
          head,
          member.clusterId(),
          member.revision(),
          member.knows(head.writer()),
          clock.read().millis());
    }
    return true;
  }

  /// Brings `known` up to date, with no request if nothing can have changed.
  ///
  /// @return whether it has listed the objects
  private boolean refresh() throws IOException {
    ChainMonitor.Break found = monitor.takeBreak();
    if (found != null
        || (claimRequest.isOpen() && !isClaimMade)
        || (awaitsSnapshot && !snapshots.isUploading())) {
      awaitsSnapshot = snapshots.isUploading();
      known.forget();
    }
    boolean hasListed = known.listIfDue();
    if (found != null) {
      SnapshotManifest newest = known.snapshot();
      if (newest == null || newest.sequence() <= found.snapshot().sequence()) {
        isBroken = true;
        report.broken(found.reason());
      }
    }
    if (!hasListed && !isUploader && !isQuiet()) {
      known.probe();
    }
    if (!hasListed && !known.isRestorable() && !isQuiet() && !snapshots.isUploading()) {
      known.readSnapshot();
    }
    return hasListed;
  }

  /// Whether this member has no reason to expect a new object.
  private boolean isQuiet() {
    LogHeader head = known.header();
    if (verdict == Verdict.REFUSE) {
      return (known.isSilent() || known.lastSequence() > verdictSequence)
          && clock.nanos() - verdictNanos > DOUBT_NANOS
          && known.unreadNanos() < LogHeader.HEARTBEAT_NANOS;
    }
    return verdict == Verdict.CONTINUE
        && head != null
        && head.end().index() == buffer.lastIndex()
        && known.isRestorable()
        && known.overdueNanos() < STALL_NANOS;
  }

  /// Returns the object that this member should write, or null. The result holds no other entries
  /// than its own, so an upload that hangs does not keep the buffer from dropping them.
  private @Nullable Upload plan(boolean flush) throws IOException {
    Reading now = clock.read();
    boolean isCurrent = clock.isCurrent();
    BackupBuffer.Window log = buffer.window();
    if (log.fingerprint(log.lastIndex()).equals(LogHeader.Fingerprint.NONE)) {
      // No member could tell whose object it is.
      return null;
    }
    LogHeader head = known.header();
    // An upload that timed out may have succeeded.
    isUploader &= head != null && head.writer() == member.view().self();
    Verdict next = judge(log);
    NextObject object = new NextObject(known, log, member.view().self(), now, isCurrent, written);
    if (next == Verdict.CATCH_UP || next == Verdict.REFUSE) {
      isUploader = false;
      caughtUpNanos = now.nanos();
      return null;
    }
    if (head == null || next == Verdict.BEGIN_TIMELINE) {
      // A member that is cut off from its cluster would give an old state the current time.
      return isCurrent && isTurn(0, flush)
          ? object.restart(random.getAsLong(), nextTimeline())
          : null;
    }
    if (next == Verdict.CONTINUE_WITH_GAP || head.sequence() != known.lastSequence()) {
      // Another member may still have the entries.
      return isCurrent && isTurn(isUploader ? 0 : 2 * STALL_NANOS, flush)
          ? object.restart(head.timelineId(), head.end().timeline())
          : null;
    }
    List<Applied> entries = new ArrayList<>(log.after(head.end().index(), buffer.logObjectBytes()));
    confirm(head, log.applied(head.end().index()), entries.isEmpty() && isCurrent);
    boolean isDue;
    if (entries.isEmpty()) {
      caughtUpNanos = now.nanos();
      collisions = 0;
      // A member that is not current does not know that nothing has happened.
      isDue = !flush && isCurrent && isHeartbeatDue();
    } else {
      // The time of a late entry dates the state only if the cluster has nothing newer.
      while (!isCurrent && !entries.isEmpty() && entries.getLast().isLate()) {
        entries.removeLast();
      }
      isDue = !entries.isEmpty() && (flush || isTurn(0, false));
    }
    return isDue ? object.extend(head, entries, isBroken, monitor.hashed()) : null;
  }

  private Verdict judge(BackupBuffer.Window log) throws IOException {
    LogHeader head = known.header();
    verdictIndex = log.lastIndex();
    Verdict next = ownership.judge(known, log);
    if (head != null && next == Verdict.REFUSE && isClaimed(head)) {
      next = Verdict.BEGIN_TIMELINE;
    }
    // A member that falls behind lacks the entries of its own cluster's newest objects again.
    boolean fellBehind = !clock.isCurrent() || buffer.gaps() != verdictGaps;
    if (next != verdict || (fellBehind && !report.isRefused())) {
      verdict = next;
      verdictGaps = buffer.gaps();
      verdictNanos = clock.nanos();
      verdictSequence = known.lastSequence();
    }
    return next;
  }

  /// A claim waits until this member is certain that the backup is not its own cluster's. It does
  /// not extend to a timeline that begins afterwards, or to a cluster that is seen to upload.
  private boolean isClaimed(LogHeader head) {
    if (claimRequest.isOpen() && !isClaimMade && report.isRefused() && clock.isCurrent()) {
      isClaimMade = true;
      claimedTimelineId = head.timelineId();
      isOwnerAlive = head.sequence() > verdictSequence && !known.isSilent();
      LOG.atInfo().addKeyValue("timeline", head.end().timeline()).log("claiming the backup");
    }
    return isClaimMade
        && !isOwnerAlive
        && claimedTimelineId == head.timelineId()
        && !ownership.isCopy();
  }

  /// `head` is known to hold this cluster's log.
  ///
  /// @param last this member's copy of the entry at which `head` ends
  /// @param isNewest whether the cluster has no later entry
  private void confirm(LogHeader head, Applied last, boolean isNewest) {
    buffer.dropBefore(head.fingerprint().fromIndex());
    if (!known.isRestorable() || isBroken || (isUploader && monitor.failure() != null)) {
      return;
    }
    if (isNewest && known.overdueNanos() < 2 * STALL_NANOS && last.at().nanos() - stepNanos <= 0) {
      // By now this member has heard of all that was committed before the last step.
      report.restorable(head, stepNanos);
    } else if (!last.isLate()) {
      report.restorable(head, last.at().nanos());
    } else {
      report.estimateAge(clock.read().millis() - head.end().timeMillis());
    }
  }

  /// Whether this member uploads what the backup lacks.
  ///
  /// @param delayNanos how much longer than usual the backup must have stalled
  /// @param flush the member stops: a follower leaves a new snapshot to the others
  private boolean isTurn(long delayNanos, boolean flush) {
    long stalledNanos = Math.min(known.ageNanos(), clock.nanos() - caughtUpNanos);
    return hasRole()
        ? stalledNanos >= delayNanos
        : !flush && stalledNanos >= delayNanos + STALL_NANOS;
  }

  private boolean hasRole() {
    return isUploader || isBroken || isClaimMade || wantsSnapshot() || member.view().isLeader();
  }

  private boolean wantsSnapshot() {
    return snapshotRequest.isOpen() && !isSnapshotForRequest && !snapshots.isUploading();
  }

  private boolean isHeartbeatDue() throws IOException {
    // A snapshot begins only behind an object of this member.
    return isBroken
        || wantsSnapshot()
        || (hasRole() && snapshots.isDue(known))
        || known.overdueNanos() >= (hasRole() ? 0 : STALL_NANOS);
  }

  private long nextTimeline() {
    LogHeader head = known.header();
    SnapshotManifest snapshot = known.snapshot();
    return 1
        + Math.max(
            head == null ? 0 : head.end().timeline(),
            snapshot == null ? 0 : snapshot.point().timeline());
  }

  /// @return whether the next step should follow at once
  private boolean append(Upload upload) throws IOException {
    if (member.isCorrupt() || !mayUpload.getAsBoolean()) {
      isUploader = false;
      return false;
    }
    checkStore();
    if (verdict == Verdict.BEGIN_TIMELINE && !takeOver()) {
      return false;
    }
    LogHeader header = upload.header();
    if (!backup.append(header, upload.entries())) {
      collided(header.sequence());
      return collisions < MAX_COLLISIONS;
    }
    wrote(upload.withoutEntries());
    isContinuing = upload.hasMore();
    return isContinuing;
  }

  private void collided(long sequence) throws IOException {
    isUploader = false;
    collisions++;
    collisionsAtSequence = sequence == collidedSequence ? collisionsAtSequence + 1 : 1;
    collidedSequence = sequence;
    if (collisionsAtSequence > 2) {
      throw new IOException(
          "the object store refuses to create log object %d, although it has no such object"
              .formatted(sequence));
    }
    known.probe();
  }

  private void wrote(Upload upload) throws IOException {
    LogHeader header = upload.header();
    if (known.header() == null && written != null) {
      report.broken("its objects are gone");
    }
    if (!isUploader || header.needsSnapshot()) {
      LOG.atInfo()
          .addKeyValue("timeline", header.end().timeline())
          .addKeyValue("first-index", header.firstIndex())
          .addKeyValue("needs-snapshot", header.needsSnapshot())
          .log("uploading to the backup");
    }
    isUploader = true;
    isBroken = false;
    collisions = 0;
    written = upload;
    verdict = Verdict.CONTINUE;
    known.saw(header);
    ownership.wrote(header);
    buffer.dropBefore(header.fingerprint().fromIndex());
    if (known.isRestorable() && monitor.failure() == null) {
      upload.asOfNanos().ifPresent(nanos -> report.restorable(header, nanos));
    }
    if (snapshots.isDue(known)) {
      // Another member may have finished one since the last listing.
      known.readSnapshot();
    }
    if ((wantsSnapshot() || snapshots.isDue(known)) && clock.isCurrent()) {
      isSnapshotForRequest = snapshotRequest.isOpen();
      awaitsSnapshot = true;
      snapshots.begin(header);
    }
  }

  /// Reports how the backup stands after a step, and starts the checks that are due.
  private void conclude(boolean flush) throws IOException {
    LogHeader head = known.header();
    SnapshotManifest snapshot = known.snapshot();
    String checkFailure = isUploader ? monitor.failure() : null;
    if (verdict == null || verdict == Verdict.CATCH_UP) {
      report.catchesUp(
          member.view().hasLeader(),
          verdict == null
              ? "this member has applied no request yet"
              : "this member is behind the backup");
    } else if (head != null && verdict == Verdict.REFUSE) {
      concludeRefusal(head);
    } else if (verdict != Verdict.CONTINUE || isBroken || !known.isRestorable()) {
      if (verdict == Verdict.CONTINUE && head != null && hasBreak(head)) {
        report.lost();
      }
      report.needsSnapshot(snapshots.failure());
    } else if (head != null && snapshot != null) {
      if (checkFailure == null) {
        report.healthy();
      } else {
        report.failing("cannot check the backup: " + checkFailure);
      }
      if (isUploader && !flush) {
        monitor.run(snapshot, head);
      }
    }
    report.observe(isUploader, snapshot);
    concludeRequests();
  }

  /// Whether the writers have left no gap before `head`, but one has found damage.
  private boolean hasBreak(LogHeader head) {
    SnapshotManifest snapshot = known.snapshot();
    return snapshot == null || head.follows(snapshot);
  }

  private void concludeRefusal(LogHeader head) {
    // A new member that began with a snapshot has neither a claim nor the entries of `head`. It
    // recognizes the backup by the next object of another member, even if it leads by then.
    BackupBuffer.Window log = buffer.window();
    long end = head.end().index();
    boolean lacksEntries = end <= log.lastIndex() && log.matches(head.fingerprint(), end) == null;
    boolean isDue =
        (member.view().isLeader() && !lacksEntries)
            || (clock.isCurrent()
                && (claimRequest.isOpen() || clock.nanos() - verdictNanos > DOUBT_NANOS));
    boolean isCertain =
        report.isRefused()
            || (isDue && (end <= verdictIndex || !ownership.mayBeBehind(head, buffer)));
    if (isCertain && ownership.isCopy()) {
      report.refusedAsCopy();
    } else if (isCertain && known.isSilent()) {
      report.refusedBySilent(head, member.revision());
    } else if (isCertain) {
      report.refusedByRecent(head, head.sequence() > verdictSequence);
    } else {
      report.catchesUp(
          member.view().hasLeader(), "this member does not know yet whose backup it is");
    }
  }

  private void concludeRequests() {
    BackupHealth health = report.health();
    String problem = health.reason() + "; " + health.remedy();
    if (member.isCorrupt()) {
      endRequests("this member has a CORRUPT alarm; ask another one");
    } else if (!member.view().hasLeader()) {
      endRequests("this member has no leader; ask another one, or restore the quorum");
    } else if (health.state() == BackupHealth.State.REFUSED) {
      snapshotRequest.end("the backup belongs to another cluster: " + problem);
      if (isClaimMade) {
        isClaimMade = false;
        claimRequest.end("the backup belongs to another cluster: " + problem);
      }
    } else if (verdict == Verdict.CONTINUE && !awaitsSnapshot) {
      if (isSnapshotForRequest) {
        isSnapshotForRequest = false;
        snapshotRequest.end(snapshots.failure());
      }
      if (known.isRestorable() || snapshots.failure() != null) {
        isClaimMade = false;
        claimRequest.end(known.isRestorable() ? null : problem);
      }
    }
  }

  private void endRequests(String failure) {
    isClaimMade = false;
    isSnapshotForRequest = false;
    claimRequest.end(failure);
    snapshotRequest.end(failure);
  }

  /// Has this member upload a snapshot of a state after this call.
  ///
  /// @return completes when it is in the backup; fails with an `IOException` that names the cause
  public CompletableFuture<Void> requestSnapshot() {
    return snapshotRequest.make();
  }

  /// Lets this cluster continue another cluster's backup with a new timeline, which fences that
  /// cluster. It deletes nothing. It fails on a copy, and while this member sees the other upload.
  ///
  /// @return completes when this cluster can be restored from the backup; fails with an
  ///     `IOException` that names the cause
  public CompletableFuture<Void> requestClaim() {
    return claimRequest.make();
  }

  /// Whether the buffer fills so fast that the next step should not wait for the interval. For the
  /// thread that steps.
  public boolean isUrgent() {
    return verdict == Verdict.CONTINUE && buffer.isFilling();
  }

  public boolean isUploadingSnapshot() {
    return snapshots.isUploading();
  }

  public BackupHealth status() {
    return report.health();
  }

  /// Whether this member has found that the backup is another cluster's.
  public boolean isRefused() {
    return report.isRefused();
  }

  /// The memory that the buffered entries take.
  public long bufferBytes() {
    return buffer.bytes();
  }

  /// The most memory that the buffered entries take.
  public long maxBufferedBytes() {
    return buffer.maxBytes();
  }

  /// The failed steps, snapshots, checks and expiries.
  public long failures() {
    return report.failures();
  }

  /// How often this member has found that the backup could not be restored.
  public long breaks() {
    return report.breaks();
  }
}
