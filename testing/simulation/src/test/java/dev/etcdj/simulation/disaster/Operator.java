package dev.etcdj.simulation.disaster;

import static dev.etcdj.simulation.disaster.PodWorld.SECOND;

import dev.etcdj.server.autojoin.Advice;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.upload.BackupHealth;
import dev.etcdj.server.durable.Fence;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.joinfiles.AutoJoinFiles;
import dev.etcdj.server.durable.joinfiles.OperatorRequest;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Does what each member's log and backup status say, a few seconds later and without comparing
/// them. It repairs nothing that they do not name. [Procedures] follows the manual.
final class Operator {
  private final PodWorld world;

  /// While false, lines are logged and nobody reads them.
  boolean isWatching = true;

  /// The members whose logs it does not read for now.
  final Set<Pod> unread = new HashSet<>();

  /// It has stopped the cluster that has taken over, and wants this site back.
  boolean regretsTakeOver;

  private boolean hasActed;
  private int shares;
  private int procedures;

  /// The last advice to recover the quorum; null if there was none since [#forgetLogs].
  Advice quorumAdvice;

  Operator(PodWorld world) {
    this.world = world;
  }

  /// Whether it has run a command that changes a data directory.
  boolean hasActed() {
    return hasActed;
  }

  void acted() {
    hasActed = true;
  }

  /// The operator turns to the manual, and drops the steps that the logs have named so far.
  void forgetLogs() {
    isWatching = false;
    quorumAdvice = null;
    procedures++;
  }

  private void later(Pod author, Runnable step) {
    int then = procedures;
    if (isWatching && !unread.contains(author)) {
      world.time.after(
          world.random.nextLong(3 * SECOND),
          () -> {
            if (procedures == then) {
              step.run();
            }
          });
    }
  }

  void read(Pod pod, Advice advice) {
    world.note(pod + " logs: " + advice.reason() + "; " + advice.remedy());
    quorumAdvice = advice.step() == Advice.Step.RECOVER_QUORUM ? advice : quorumAdvice;
    if (advice.step() != Advice.Step.WAIT) {
      later(pod, () -> follow(pod, advice));
    }
  }

  private void follow(Pod author, Advice advice) {
    List<Pod> named = advice.members().stream().map(world::pod).toList();
    switch (advice.step()) {
      case WAIT, FINISH_RESTORE -> {}
      case START_MEMBERS -> {
        named.stream().filter(pod -> !pod.exists && pod.index < world.size).forEach(this::start);
        if (named.stream().anyMatch(pod -> !world.network.passes(author, pod))) {
          repairNetwork();
        }
      }
      case FIX_NETWORK -> repairNetwork();
      case FIX_SIZE -> {
        if (world.isSizeMistyped) {
          world.happened("operator corrects the size", author);
          world.isSizeMistyped = false;
        }
      }
      case FIX_SETTINGS -> correctSettings();
      case FIX_BACKUP -> repairBackup(author, advice.reason());
      case RECOVER_QUORUM ->
          ask(named.getFirst(), OperatorRequest.RECOVER_QUORUM, "operator runs recover-quorum");
      case SET_ASIDE -> named.forEach(this::setAside);
      case JOIN_OR_UNFENCE -> {
        // Members of two sites do not reach each other here, so none can be added to the other.
        if (!world.fences.runsElsewhere(world)) {
          named.stream().filter(pod -> pod.data() == null).forEach(this::unfence);
        }
      }
    }
  }

  private void setAside(Pod pod) {
    ask(pod, OperatorRequest.SET_ASIDE, "operator runs set-aside");
  }

  private void start(Pod pod) {
    world.happened("operator starts a member", pod);
    pod.create(world.settings);
  }

  private void repairNetwork() {
    if (world.network.partition != 0) {
      world.happened("operator repairs the network", world.network.partition);
      world.network.partition = 0;
    }
  }

  private void correctSettings() {
    for (Pod pod : world.wanted()) {
      if (pod.exists && !pod.settings.token().equals(world.settings.token())) {
        world.happened("operator corrects a token", pod);
        pod.create(world.settings);
      }
    }
  }

  /// Runs `etcdutl-j recover-quorum` or `set-aside` beside a running member.
  void ask(Pod pod, OperatorRequest request, String kind) {
    try {
      files(pod).request(request, false);
      hasActed = true;
      world.happened(kind, pod);
    } catch (StartException refused) {
      world.note(refused.getMessage());
    }
  }

  private static AutoJoinFiles files(Pod pod) {
    return new AutoJoinFiles(pod.volume.files, Volume.DIR.root());
  }

  /// A member has exited because its data is an older copy, and has said to replace it.
  void readRollback(Pod pod, Volume.Data data) {
    world.note(pod + " exits: its data directory is an older copy");
    later(
        pod,
        () -> {
          if (pod.data() == data) {
            stopAndSetAside(pod, "operator replaces an old copy");
          }
        });
  }

  /// A member has exited because a restored cluster has taken over from its own.
  void readReplaced(Pod pod, Volume.Data data) {
    world.note(pod + " exits: its cluster was replaced");
    later(
        pod,
        () -> {
          if (pod.data() != data) {
            return;
          }
          // A recovery with neither the backup nor a right clock stays below the take-over.
          if (regretsTakeOver || world.fences.isWanted(data)) {
            unfence(pod);
          } else {
            stopAndSetAside(pod, "operator sets a replaced member aside");
          }
        });
  }

  /// Runs `etcdutl-j set-aside` between two processes of the member.
  void stopAndSetAside(Pod pod, String kind) {
    pod.exited();
    try {
      if (pod.data() == null) {
        files(pod).setAsideNothing();
      } else {
        var _ = files(pod).setAside();
      }
    } catch (IOException e) {
      throw world.fail(e);
    }
    world.happened(kind, pod);
  }

  /// Runs `etcdutl-j unfence`, and restarts the member.
  void unfence(Pod pod) {
    pod.exited();
    try {
      world.happened("operator runs unfence", pod + " " + Fence.lift(pod.volume.files, Volume.DIR));
    } catch (IOException e) {
      throw world.fail(e);
    }
    world.fences.lifted(pod.data());
  }

  private void repairBackup(Pod founder, String reason) {
    Share share = founder.settings.share();
    if (reason.contains("backup restore")) {
      restoreOlderState(founder, share);
    } else if (reason.contains("another --backup-url")) {
      useNewUrl(share);
    } else if (reason.contains(share.toString())) {
      repairStore(share);
    }
  }

  /// The store does not work, or the URL is wrong.
  private void repairStore(Share share) {
    if (share != world.settings.share()) {
      rollOut("operator corrects a backup URL");
    } else if (share.fault() != Share.Fault.NONE) {
      world.happened("operator repairs the store", share);
      share.set(Share.Fault.NONE);
    }
  }

  private void useNewUrl(Share old) {
    if (old == world.settings.share()) {
      world.backupChecks.hasUsedOtherUrl = true;
      world.settings = world.settings.withShare(new Share(world, "new-store-" + ++shares));
    }
    rollOut("operator takes a new backup URL");
  }

  /// Replaces the pods that have other settings than the StatefulSet.
  void rollOut(String kind) {
    for (Pod pod : world.wanted()) {
      if (pod.exists && !pod.settings.equals(world.settings)) {
        world.happened(kind, pod);
        pod.create(world.settings);
      }
    }
  }

  /// Runs `backup verify`, and `backup restore --take-over --revision` for the last state that it
  /// lists.
  private void restoreOlderState(Pod founder, Share share) {
    if (founder.data() != null || world.wanted().stream().anyMatch(pod -> pod.data() != null)) {
      return;
    }
    Backup.Range last = world.page.lastRange(share);
    if (last == null) {
      useNewUrl(share);
      return;
    }
    BackupPoint end = last.end();
    var _ =
        world.page.restore(
            founder,
            share,
            end.revision(),
            end.timeline(),
            true,
            "operator restores an older state");
  }

  /// @param failure null if the command has succeeded
  private void readClaimFailure(Throwable failure, Share share) {
    if (failure != null && failure.getMessage().contains(share + " is ")) {
      world.time.after(SECOND, () -> repairStore(share));
    }
  }

  /// Runs `etcdctl-j backup status` on all members.
  void readBackupStatus() {
    for (Pod pod : world.wanted()) {
      if (!pod.serves()) {
        continue;
      }
      BackupHealth health = pod.process.backup.uploader.status();
      String remedy = health.remedy();
      Share share = pod.settings.share();
      world.require(
          health.state() == BackupHealth.State.HEALTHY
              || !(remedy.isEmpty() || health.reason().isEmpty()),
          Rule.EXITS,
          () -> pod + " says " + health);
      if (remedy.contains("backup claim")) {
        world.happened("operator claims a backup", pod + ": " + health.reason());
        world.fences.claimed(pod.process);
        var _ =
            pod.process
                .backup
                .uploader
                .requestClaim()
                .whenComplete((_, failure) -> readClaimFailure(failure, share));
      } else if (remedy.contains("--backup-url of its own")
          || remedy.contains("another --backup-url")) {
        world.note(pod + " says: " + health.reason());
        useNewUrl(share);
      } else if (remedy.contains("object store")) {
        repairStore(share);
      }
    }
  }
}
