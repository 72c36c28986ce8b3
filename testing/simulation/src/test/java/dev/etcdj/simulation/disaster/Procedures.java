package dev.etcdj.simulation.disaster;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.BackupVerification;
import dev.etcdj.server.backup.archive.CopyIds;
import dev.etcdj.server.backup.archive.RestoreRevision;
import dev.etcdj.server.backup.archive.RestoreTarget;
import dev.etcdj.server.backup.archive.TakeOver;
import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.backup.upload.BackupHealth;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.QuorumRecovery;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.joinfiles.AutoJoinFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/// The procedures of `docs/operating/what-to-do-when.md`, a method for each section, with and
/// without auto-join. The operator is tired, and makes the slips that the product must survive.
final class Procedures {
  private static final long STEP_NANOS = 60 * PodWorld.SECOND;

  /// An election and two uploads.
  private static final long AT_ONCE_NANOS = 10 * PodWorld.SECOND;

  private final PodWorld world;

  /// Where the last procedure has set the first member's data aside; null if it had none.
  private Path firstSetAside;

  /// The members whose data the current procedure has set aside.
  private final List<Pod> emptied = new ArrayList<>();

  Procedures(PodWorld world) {
    this.world = world;
  }

  /// Runs `backup verify`, and returns the last range that it lists, or null.
  Backup.Range lastRange(Share share) {
    try {
      List<Backup.Range> ranges = BackupVerification.of(share.open(null), (_, _, _) -> {}).ranges();
      return ranges.isEmpty() ? null : ranges.getLast();
    } catch (IOException e) {
      throw world.fail(e);
    }
  }

  /// "Restore the cluster".
  ///
  /// @param revision 0 for a command without `--revision`
  /// @param forgetsOthers the operator sets only the first member's data aside
  /// @return the restored state
  Write restoreTheCluster(long revision, long timeline, boolean forgetsOthers) {
    Pod first = world.pods.getFirst();
    Share share = world.settings.share();
    stopAll();
    (forgetsOthers ? List.of(first) : world.wanted()).forEach(this::setAside);
    Write state = restore(first, share, revision, timeline, true, kind("restores the cluster"));
    start(first);
    if (share.fault() == Share.Fault.NONE && world.random.nextBoolean()) {
      await(
          "the restored member is not backed up at once",
          AT_ONCE_NANOS,
          () ->
              first.runs()
                  && first.process.backup.uploader.status().state() == BackupHealth.State.HEALTHY);
    }
    letTheOthersJoin(first);
    return state;
  }

  /// Runs `etcdutl-j backup restore` for a state that `backup verify` has listed.
  ///
  /// @param revision 0 for a command without `--revision`
  /// @param takesOver whether the command has `--take-over` or `--copy`
  Write restore(
      Pod pod, Share share, long revision, long timeline, boolean takesOver, String kind) {
    RestoreTarget target =
        revision == 0
            ? newest(share)
            : new RestoreTarget(RestoreTarget.Unit.REVISION, revision, timeline);
    return restore(pod, share, target, takesOver, kind, token -> alone(pod, token));
  }

  /// If damage hides the newest state, the command names the last one that it can reach.
  private RestoreTarget newest(Share share) {
    world.count("restores with the fewest flags");
    return RestoreTarget.at(lastRange(share).end());
  }

  /// Restores each listed member with `--take-over`, and starts it before it turns to the next.
  ///
  /// @param point null for commands without `--revision`
  void restoreHostByHost(BackupPoint point) {
    Share share = world.settings.share();
    world.checks.dataReturns();
    for (Pod pod : world.wanted()) {
      RestoreTarget target = point == null ? newest(share) : RestoreTarget.at(point);
      if (point == null && isRefused(pod, target)) {
        startEmpty(pod);
        continue;
      }
      var _ =
          restore(
              pod,
              share,
              target,
              true,
              "members restored host by host",
              token -> pod.configure(world.settings.withToken(token)));
      pod.start();
      world.runFor(world.random.nextLong(15 * PodWorld.SECOND));
    }
  }

  private boolean isRefused(Pod pod, RestoreTarget newest) {
    try {
      RestoreRevision.requireNoOtherMajority(
          world.settings.share().open(null),
          InitialCluster.of(pod.configure(world.settings)),
          newest);
      return false;
    } catch (IOException refusal) {
      world.happened("late restores refused", refusal.getMessage());
      return true;
    } catch (StartException e) {
      throw world.fail(e);
    }
  }

  /// Starts the member with `--initial-cluster-state=existing`, so it takes its ID from a peer.
  private void startEmpty(Pod pod) {
    Pod first = world.pods.getFirst();
    long id =
        first.membership().members().stream()
            .filter(member -> member.peerUrls().contains(Pod.url(pod.index)))
            .findFirst()
            .orElseThrow()
            .id();
    pod.added = new InitialCluster(id, first.data().clusterId, List.of());
    pod.start();
  }

  /// @param settings gives the restored member's for a cluster token
  private Write restore(
      Pod pod,
      Share share,
      RestoreTarget target,
      boolean takesOver,
      String kind,
      Function<String, ServerConfig> settings) {
    Backup backup = share.open(null);
    try {
      long writesBefore = share.writeRequests;
      MemoryRestore restore = new MemoryRestore(world, backup, target);
      BackupPoint point = restore.restored.point();
      InitialCluster listed = InitialCluster.of(settings.apply("etcd"));
      long raised =
          takesOver
              ? RestoreRevision.ofTakeOver(backup, listed, point, pod.clock.millis())
              : RestoreRevision.ofCopy(backup, listed, point, pod.clock.millis());
      InitialCluster cluster = InitialCluster.of(settings.apply("etcd-" + raised));
      if (takesOver) {
        world.fences.tookOver(raised);
        restore.install(pod, cluster, raised, TakeOver.record(backup, raised, cluster.clusterId()));
      } else {
        world.copyOf = share;
        restore.install(pod, CopyIds.mark(cluster), raised, TimelineClaim.NONE);
        world.require(share.writeRequests == writesBefore, Rule.COPY, () -> "its restore does");
      }
      world.operator.acted();
      world.checks.restored(pod, kind, restore);
      return restore.state;
    } catch (IOException e) {
      world.require(false, Rule.HEALTH, () -> "verify lists a state, but " + e.getMessage());
    } catch (StartException refused) {
      world.note(refused.getMessage());
    }
    return null;
  }

  private static ServerConfig alone(Pod pod, String token) {
    return pod.config.withCluster(pod.config.cluster().founding(pod.config.identity(), token));
  }

  /// "Recover the quorum", on stopped members.
  void recoverTheQuorum() {
    stopAll();
    Pod survivor =
        world.wanted().stream()
            .filter(pod -> pod.data() != null)
            .max(Comparator.comparingLong(pod -> pod.data().state.revision))
            .orElseThrow();
    others(survivor).forEach(this::setAside);
    world.happened(kind("recovers a stopped member"), survivor);
    continueAlone(survivor);
  }

  /// "Return to data that was set aside".
  void returnToOldData() {
    Pod first = world.pods.getFirst();
    Path old = firstSetAside;
    stopAll();
    world.wanted().forEach(this::setAside);
    try {
      first.volume.files.rename(old, Volume.DIR.snap().getParent());
    } catch (IOException e) {
      throw world.fail(e);
    }
    world.happened(kind("returns to old data"), first.data().state);
    continueAlone(first);
  }

  private void continueAlone(Pod survivor) {
    QuorumRecovery.request(survivor.volume.files, Volume.DIR, 0);
    start(survivor);
    letTheOthersJoin(survivor);
  }

  private void stopAll() {
    world.operator.acted();
    world.operator.forgetLogs();
    world.checks.dataReturns();
    world.network.partition = 0;
    world.wanted().forEach(Pod::stop);
  }

  private void setAside(Pod pod) {
    try {
      Path aside =
          pod.data() == null
              ? null
              : new AutoJoinFiles(pod.volume.files, Volume.DIR.root()).setAside();
      firstSetAside = pod.index == 0 ? aside : firstSetAside;
      if (aside != null) {
        emptied.add(pod);
      }
    } catch (IOException e) {
      throw world.fail(e);
    }
  }

  private void start(Pod first) {
    first.start();
    if (world.random.nextBoolean()) {
      // A slip: the others start too early, with their usual flags.
      emptied.forEach(Pod::start);
    }
    emptied.clear();
    await(
        first + " does not start",
        STEP_NANOS,
        () -> first.runs() && (world.hasAutoJoin || first.serves()));
  }

  /// "Let the others join".
  private void letTheOthersJoin(Pod first) {
    // Without auto-join this is a slip: they have their usual flags.
    others(first).forEach(Pod::start);
    if (!world.hasAutoJoin) {
      await(
          "empty members keep running",
          STEP_NANOS,
          () -> others(first).stream().noneMatch(pod -> pod.exists));
      others(first).forEach(pod -> join(first, pod));
    }
    world.operator.isWatching = true;
  }

  private void join(Pod first, Pod pod) {
    long id = world.random.nextLong() | 1;
    Member learner = new Member(id, "", List.of(Pod.url(pod.index)), List.of(), true);
    change(first, ConfChange.Kind.ADD_LEARNER_NODE, id, MemberJson.encode(learner));
    await("member add fails", STEP_NANOS, () -> first.membership().member(id) != null);
    pod.added = new InitialCluster(id, first.data().clusterId, List.of());
    pod.start();
    await(pod + " does not catch up", STEP_NANOS, pod::serves);
    pod.added = null;
    change(
        first,
        ConfChange.Kind.ADD_NODE,
        id,
        MemberJson.encodeContext(new MemberJson.Context(learner, true)));
    await("member promote fails", STEP_NANOS, () -> !first.membership().member(id).learner());
  }

  private static void change(Pod through, ConfChange.Kind kind, long id, byte[] context) {
    var _ =
        through
            .core()
            .machine()
            .proposer()
            .proposeConfChange(
                request -> ConfChange.single(kind, id, request, Bytes.wrap(context)), _ -> {});
  }

  private List<Pod> others(Pod one) {
    return world.wanted().stream().filter(pod -> pod != one).toList();
  }

  private String kind(String step) {
    return "operator " + step + (world.hasAutoJoin ? "" : " without auto-join");
  }

  private void await(String otherwise, long nanos, BooleanSupplier done) {
    long end = world.time.now() + nanos;
    while (!done.getAsBoolean()) {
      world.require(world.time.now() < end, Rule.EXITS, () -> otherwise);
      world.runFor(100 * PodWorld.MILLI);
    }
    // The operator needs a moment for the next command.
    world.runFor(100 * PodWorld.MILLI);
  }
}
