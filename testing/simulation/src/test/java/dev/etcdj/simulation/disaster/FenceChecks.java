package dev.etcdj.simulation.disaster;

import static dev.etcdj.simulation.disaster.PodWorld.SECOND;

import dev.etcdj.server.backup.upload.TakeOverCheck;
import dev.etcdj.server.durable.Fence;
import dev.etcdj.server.durable.RecoveryRevision;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/// Knows which clusters the operator has replaced, at all sites of a run, and checks
/// [Rule#STAYS_OUT], [Rule#ONE_CLUSTER] and [Rule#NO_FALSE_FENCE].
final class FenceChecks {
  /// A period of the check, and a step of the uploader.
  private static final long NOTICE_NANOS = TakeOverCheck.PERIOD_NANOS + 2 * SECOND;

  /// The IDs of all clusters that have existed.
  private final Set<Long> clusters = new HashSet<>();

  /// For each replaced cluster, the revision of the last take-over. A recovery keeps a cluster's
  /// ID, and goes above that revision.
  private final Map<Long, Long> replacedBelow = new HashMap<>();

  /// The IDs of the clusters that a claim has replaced.
  private final Set<Long> claimedFrom = new HashSet<>();

  /// The data of the members that have exited with a proof.
  private final Set<Volume.Data> marked = new HashSet<>();

  /// The data on which the operator has recovered a quorum since the last take-over.
  private final Set<Volume.Data> recovered = new HashSet<>();

  /// The members of [#watched] that have exited with the proof, whatever they hold by now.
  final Set<Pod> withProof = new HashSet<>();

  /// The site that another one has replaced, and that the operator does not want back; or null.
  private PodWorld watched;

  void watch(PodWorld replaced) {
    watched = replaced;
    withProof.clear();
  }

  /// Whether the cluster that the operator wants runs at another site than this one.
  boolean runsElsewhere(PodWorld site) {
    return site == watched;
  }

  /// Whether a write through this process would be acknowledged beside the restored cluster's,
  /// although its site has had the proof. Only the replaced cluster itself may go on, and only
  /// while the members without the proof are a majority.
  boolean isSecondCluster(PodProcess process) {
    long revision = process.core.machine().state().revision();
    return process.world == watched
        && !withProof.isEmpty()
        && (revision >= replacedBelow.getOrDefault(process.data.clusterId, 0L)
            || withProof.size() > watched.size / 2);
  }

  void exists(Volume.Data data) {
    clusters.add(data.clusterId);
  }

  /// Call it before the restored cluster [#exists].
  void tookOver(long revision) {
    clusters.forEach(id -> replacedBelow.merge(id, revision, Math::max));
    recovered.clear();
  }

  /// The operator lets the cluster of this process replace every other one, whatever its revision.
  void claimed(PodProcess process) {
    long revision = process.core.machine().state().revision();
    claimedFrom.addAll(clusters);
    claimedFrom.remove(process.data.clusterId);
    if (revision >= RecoveryRevision.BUMP) {
      // The same cluster ID from before a recovery. No run has this many writes.
      replacedBelow.merge(process.data.clusterId, revision - 10_000, Math::max);
    }
  }

  void recovered(Volume.Data data) {
    recovered.add(data);
    marked.remove(data);
  }

  /// Whether the operator wants this data, whatever an earlier take-over says.
  boolean isWanted(Volume.Data data) {
    return recovered.contains(data);
  }

  void raised(PodProcess process, Fence.Mark proof) {
    if (proof.kind() == Fence.Kind.REPLACED) {
      long revision = process.core.machine().state().revision();
      process.world.happened("members fenced by the backup", process.pod);
      process.world.require(
          revision < replacedBelow.getOrDefault(process.data.clusterId, 0L)
              || claimedFrom.contains(process.data.clusterId),
          Rule.NO_FALSE_FENCE,
          () -> "%s is fenced at revision %d by %s".formatted(process.pod, revision, proof));
    }
  }

  void exited(Volume.Data data) {
    marked.add(data);
  }

  void exitedAsReplaced(Pod pod, Volume.Data data) {
    exited(data);
    if (pod.world == watched) {
      withProof.add(pod);
    }
  }

  boolean isMarked(Volume.Data data) {
    return marked.contains(data);
  }

  void lifted(Volume.Data data) {
    marked.remove(data);
  }

  /// The operator has lifted all marks of this cluster, so no proof may return.
  void revoked(long clusterId) {
    replacedBelow.remove(clusterId);
  }

  /// Whether a write that the process gets now must fail.
  boolean mustRefuse(PodProcess process) {
    PodWorld site = process.world;
    boolean hasLooked =
        process.startNanos > site.provenSinceNanos
            || site.time.now() - NOTICE_NANOS > site.provenSinceNanos;
    return marked.contains(process.data)
        || process.core.fence().isRaised()
        || (hasLooked && !process.data.claims.isEmpty());
  }
}
