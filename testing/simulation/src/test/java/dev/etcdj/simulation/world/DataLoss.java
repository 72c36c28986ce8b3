package dev.etcdj.simulation.world;

import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.raft.check.LostEntries;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.simulation.disk.Disk;
import dev.etcdj.simulation.disk.MemorySnapshotStore;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.record.WalMetadata;
import dev.etcdj.wal.record.WalSnapshot;
import java.util.List;
import java.util.SplittableRandom;

/// One member loses data that it has made durable, while all other faults go on: a bit of its log
/// flips, its disk lies about syncs until the power fails, or it gets an older copy of its data.
/// It then has to refuse its start, to stop by itself, or to catch up. In the first two cases it
/// gets the files that `etcdutl-j refetch` leaves, and has to catch up from those.
///
/// A flipped bit must be found by the member alone, so it starts again at once. The other two
/// losses can leave a sound log, and Raft is not safe when a voter forgets what a majority depends
/// on. So the member stays down until all others have applied what it may have acknowledged.
final class DataLoss {
  private static final long MILLI = 1_000_000L;
  private static final long PAUSE_NANOS = 200 * MILLI;

  private enum Kind {
    FLIPPED_BIT,
    IGNORED_SYNCS,
    OLDER_COPY
  }

  private enum Stage {
    /// Nothing is lost yet.
    SOUND,
    /// The data are lost when the member ends next.
    ARMED,
    /// It is down and is to start on what is left.
    DOWN,
    /// It runs on what is left.
    RESTARTED,
    /// It has found the loss and waits for a copy.
    FOUND,
    OVER
  }

  /// Another member's store, behind an entry that was proposed after the victim had ended.
  private record Copy(Snapshot metadata, MemorySnapshotStore.Snapshot rows) {}

  private final World world;
  private final SplittableRandom random;
  private final Kind kind;
  private Stage stage = Stage.SOUND;
  private Member victim;
  private Disk older;
  private Copy copy;

  DataLoss(World world, SplittableRandom random) {
    this.world = world;
    this.random = random;
    this.kind = Kind.values()[random.nextInt(Kind.values().length)];
  }

  void begin() {
    victim = world.anyMember(random);
    world.time().after(1_000 * MILLI + random.nextLong(2_000 * MILLI), this::look);
  }

  /// Whether the member holds again all that it has attested.
  boolean isOver() {
    return stage == Stage.OVER;
  }

  /// Whether nobody else may start the member.
  boolean keepsDown(Member member) {
    return member == victim && (stage == Stage.DOWN || stage == Stage.FOUND);
  }

  /// A member has refused its start, or stops by itself.
  ///
  /// @return whether it has found this loss
  boolean isFoundBy(Member member, Throwable cause) {
    boolean namesLoss =
        cause instanceof LostEntries
            || (!member.isUp()
                && (cause instanceof StartException || cause instanceof StorageException));
    if (member != victim || stage != Stage.RESTARTED || !namesLoss) {
      return false;
    }
    enter(Stage.FOUND);
    return true;
  }

  /// A member's process ends.
  void ended(Member member) {
    if (member == victim && stage == Stage.ARMED) {
      enter(Stage.DOWN);
    }
  }

  private void enter(Stage next) {
    world.trace().note("data-loss", victim.number(), kind.ordinal(), next.ordinal(), next);
    stage = next;
    copy = null;
  }

  private void look() {
    switch (stage) {
      case SOUND -> {
        if (victim.isServing()) {
          arm();
        }
      }
      case ARMED -> {
        if (victim.isUp() && random.nextInt(5) == 0) {
          victim.crash();
        }
      }
      case DOWN -> {
        if (kind == Kind.FLIPPED_BIT || othersHaveEverything()) {
          restart();
        }
      }
      case RESTARTED -> {
        // It serves once it has applied an entry that it proposed after its start.
        if (victim.isServing()) {
          end();
        }
      }
      case FOUND -> {
        if (othersHaveEverything()) {
          refetch();
        }
      }
      case OVER -> {
        return;
      }
    }
    world.time().after(PAUSE_NANOS, this::look);
  }

  private void arm() {
    world.checks().auditDisk(victim, false);
    if (kind == Kind.IGNORED_SYNCS) {
      victim.disk().files().ignoreSyncs();
    } else if (kind == Kind.OLDER_COPY) {
      victim.kill();
      older = victim.disk().copy();
      victim.start();
    }
    enter(Stage.ARMED);
  }

  private void restart() {
    switch (kind) {
      case FLIPPED_BIT -> {
        world.stats().flippedBits++;
        victim.disk().flipBit(victim.walFolder());
      }
      case IGNORED_SYNCS -> {
        world.stats().lyingDisks++;
        world.checks().forgot(victim);
      }
      case OLDER_COPY -> {
        world.stats().olderCopies++;
        world.checks().forgot(victim);
        victim.replaceDisk(older);
      }
    }
    enter(Stage.RESTARTED);
    victim.start();
  }

  private List<Member> others() {
    return world.members().stream().filter(member -> member != victim).toList();
  }

  /// Whether all others have applied what [#copy] holds and no election is under way. Asks for
  /// that copy while there is none.
  private boolean othersHaveEverything() {
    if (copy == null) {
      others().stream().filter(Member::isLeader).findFirst().ifPresent(this::askForCopy);
      return false;
    }
    return others().stream()
        .allMatch(
            other ->
                other.isUp()
                    && other.machine().applier().appliedIndex() >= copy.metadata().index()
                    && other.machine().applier().appliedTerm() == term(other));
  }

  private static long term(Member member) {
    return member.core().raft().view().term();
  }

  private void askForCopy(Member source) {
    Stage asked = stage;
    var _ =
        source
            .machine()
            .proposer()
            .propose(
                InternalRaftRequest.ALARM_FIELD_NUMBER,
                AlarmRequest.getDefaultInstance(),
                result -> {
                  if (!(result instanceof ApplyResult.Refused)) {
                    takeCopy(source, asked);
                  }
                });
  }

  private void takeCopy(Member source, Stage asked) {
    var _ =
        source
            .snapshotTaker()
            .take()
            .thenAccept(
                taken -> {
                  var rows = MemorySnapshotStore.Snapshot.of(taken.view());
                  if (stage == asked && copy == null) {
                    copy = new Copy(taken.metadata(), rows);
                  }
                });
  }

  /// The product's `Refetch` works on real files; this writes the same to a simulated disk.
  private void refetch() {
    world.stats().refetches++;
    Snapshot state = copy.metadata();
    long term = others().stream().mapToLong(DataLoss::term).max().orElseThrow();
    Disk disk = new Disk(random.split());
    disk.snapshots().put(state.index(), copy.rows());
    WalMetadata ids = victim.storage().log().metadata();
    try (Wal wal = Wal.create(disk.files(), victim.walFolder(), ids, victim.walConfig())) {
      wal.append(
          new WalSnapshot(state.index(), state.term(), state.confState()),
          List.of(),
          new HardState(term, victim.id(), state.index()));
      wal.sync();
    }
    victim.replaceDisk(disk);
    world.checks().forgot(victim);
    end();
    victim.start();
  }

  private void end() {
    world.checks().auditDisk(victim, true);
    enter(Stage.OVER);
  }
}
