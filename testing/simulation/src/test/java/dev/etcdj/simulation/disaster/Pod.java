package dev.etcdj.simulation.disaster;

import static dev.etcdj.simulation.disaster.PodWorld.MILLI;

import dev.etcdj.core.membership.Membership;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.member.assembly.MemberCore;
import java.net.URI;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// One position of the StatefulSet: a volume, a wall clock, and a process that restarts until the
/// pod is deleted.
final class Pod {
  /// The flags that the operator changes.
  ///
  /// @param listed the length of `--initial-cluster`
  /// @param share what `--backup-url` names; null for no backup
  record Settings(int listed, String token, Share share) {
    Settings withListed(int other) {
      return new Settings(other, token, share);
    }

    Settings withToken(String other) {
      return new Settings(listed, other, share);
    }

    Settings withShare(Share other) {
      return new Settings(listed, token, other);
    }
  }

  final PodWorld world;
  final int index;
  final String name;
  final SplittableRandom random;
  final WallClock clock;

  /// What the process finds at its data directory.
  Volume volume = new Volume();

  /// The pod's volume while it is not mounted, and else null. `volume` is the bare mount point
  /// then.
  Volume unmounted;

  /// A snapshot of the volume from an earlier time, or null.
  Volume oldCopy;

  Settings settings;
  ServerConfig config;
  boolean exists;

  /// While false, all its requests to an object store fail.
  boolean reachesStore = true;

  /// The IDs that `member add` has given it, until it has joined. Null with its usual flags.
  InitialCluster added;

  /// Null between two processes.
  PodProcess process;

  private boolean terminating;
  private int starts;

  Pod(PodWorld world, int index, SplittableRandom random) {
    this.world = world;
    this.index = index;
    this.name = "m" + index;
    this.random = random;
    this.clock = new WallClock(world.time);
  }

  static String url(int index) {
    return "http://m" + index + ":2380";
  }

  /// Creates the pod, or replaces it.
  void create(Settings next) {
    if (process != null) {
      process.flushBackup();
    }
    settings = next;
    config = configure(next);
    exists = true;
    terminating = false;
    crash();
  }

  ServerConfig configure(Settings settings) {
    String members =
        IntStream.range(0, settings.listed())
            .mapToObj(i -> "m" + i + "=" + url(i))
            .collect(Collectors.joining(","));
    try {
      return ServerConfig.builder()
          .identity(c -> c.name(name).advertisePeerUrls(List.of(URI.create(url(index)))))
          .cluster(
              c ->
                  c.initialMembers(members)
                      .token(settings.token())
                      .maxLearners(world.maxLearners)
                      .autoJoin(
                          join -> join.enabled(world.hasAutoJoin).insecure(world.hasAutoJoin)))
          .timing(c -> c.heartbeatMillis(200))
          .storage(
              c ->
                  c.dataDir(Volume.DIR.root())
                      .snapshotCount(world.cutsLogOften ? 20 : 1_000)
                      .snapshotCatchupEntries(world.cutsLogOften ? 5 : 100))
          .backup(c -> c.url(settings.share() == null ? "" : "file:///" + settings.share()))
          .build();
    } catch (ConfigException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /// The machine loses power, and the process starts again unless the pod is deleted.
  void crash() {
    end();
    volume.losePower(random);
    startLater();
  }

  /// The process has ended in order, or was killed.
  void exited() {
    end();
    volume.loseProcess();
    exists &= !terminating || data() != null;
    startLater();
  }

  private void end() {
    starts++;
    process = null;
  }

  private void startLater() {
    int due = starts;
    world.time.after(
        random.nextLong(1_500 * MILLI),
        () -> {
          if (exists && starts == due) {
            process = new PodProcess(this);
            process.start();
          }
        });
  }

  /// SIGTERM. The pod is deleted if the size excludes it, and otherwise restarts.
  void terminate() {
    terminating = index >= world.size;
    if (process != null) {
      process.terminate();
    }
  }

  /// Ends the process, and starts no other.
  void stop() {
    exists = false;
    exited();
  }

  void start() {
    if (!exists) {
      create(world.settings);
    }
  }

  void delete() {
    exists = false;
    crash();
  }

  /// The pod restarts on another volume.
  void replaceVolume(Volume other) {
    crash();
    volume = other;
    unmounted = null;
  }

  /// The machine restarts, and the process starts before its volume is mounted.
  void unmount() {
    Volume own = unmounted == null ? volume : unmounted;
    replaceVolume(new Volume());
    unmounted = own;
  }

  /// Mounts the volume under a process that has not opened its storage, and else restarts it.
  void mount() {
    if (process != null && process.data != null) {
      crash();
    }
    volume = unmounted;
    unmounted = null;
  }

  /// Null while the data directory has no store.
  Volume.Data data() {
    return core() != null ? process.data : volume.data();
  }

  /// Null unless the process runs with data.
  MemberCore core() {
    return process == null ? null : process.core;
  }

  /// Whether it talks Raft.
  boolean runs() {
    return process != null && process.isStarted;
  }

  boolean serves() {
    return process != null && process.serves();
  }

  Membership membership() {
    return core().machine().membership();
  }

  boolean runsAs(long clusterId, long memberId) {
    return runs() && process.data.clusterId == clusterId && process.data.memberId == memberId;
  }

  String state() {
    if (core() == null) {
      return name + (data() == null ? " is empty" : " has data and does not run");
    }
    return "%s %s, %s %s %s"
        .formatted(
            name,
            serves() ? "serves" : "does not serve",
            data().state,
            core().raft().view(),
            process.backup == null ? "" : process.backup.uploader.status());
  }

  @Override
  public String toString() {
    return world.prefix + name;
  }
}
