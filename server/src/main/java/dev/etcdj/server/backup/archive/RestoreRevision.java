package dev.etcdj.server.backup.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.etcdj.core.membership.Member;
import dev.etcdj.server.config.BackupConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.RecoveryRevision;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Chooses the revision for `etcdutl-j backup restore`, by the rule of [RecoveryRevision].
///
/// If several members take over, each by a command of its own, they must all get the revision
/// that the first has chosen. They find it in the backup:
///
/// ```
/// restores/<number>              the revision, the cluster ID and the restored point
/// restores/<number>-<member ID>  this member has taken it, so its next restore is a new one
/// ```
public final class RestoreRevision {
  private static final String FOLDER = "restores";
  private static final Pattern LINE =
      Pattern.compile("([0-9]{1,18}) ([0-9a-f]{1,16}) ([0-9]{1,18}) ([0-9]{1,18})\n");
  private static final int MAX_BYTES = 256;

  /// Two are needed, and one more for each other restore that runs at the same time.
  private static final int MAX_ROUNDS = 16;

  private RestoreRevision() {}

  /// False for root in another user's backup directory: the members could not write to a folder
  /// that it makes there.
  public static boolean mayReserve(BackupConfig config) throws IOException {
    URI url = config.url();
    if (url == null
        || !url.getScheme().equals("file")
        || !"root".equals(System.getProperty("user.name"))) {
      return true;
    }
    Path log = Path.of(url).resolve(Backup.LOG);
    return !Files.exists(log) || Files.getOwner(log).getName().equals("root");
  }

  /// Chooses the revision of a take-over. Call it after the replay, so that a restore that fails
  /// records nothing.
  public static long ofTakeOver(
      Backup backup, InitialCluster cluster, BackupPoint point, long nowMillis) throws IOException {
    long highest = Math.max(point.revision(), BackupRevisions.highest(backup));
    return cluster.members().size() == 1
        ? RecoveryRevision.above(highest, nowMillis)
        : agree(backup, cluster, point, highest, nowMillis);
  }

  /// Chooses the revision of a copy, and writes nothing. So the revision of several members depends
  /// neither on a clock nor on the last few uploads.
  public static long ofCopy(
      Backup backup, InitialCluster cluster, BackupPoint point, long nowMillis) throws IOException {
    long highest = Math.max(point.revision(), BackupRevisions.highest(backup));
    return cluster.members().size() == 1
        ? RecoveryRevision.above(highest, nowMillis)
        : (highest / RecoveryRevision.BUMP + 2) * RecoveryRevision.BUMP;
  }

  /// Refuses to take over with the newest state if a majority of `cluster` was restored to another
  /// one, and this member is still to follow. If they run, this restore would stop them. If they
  /// are lost, their state would lack the later writes.
  public static void requireNoOtherMajority(
      Backup backup, InitialCluster cluster, RestoreTarget newest) throws IOException {
    Agreement last = cluster.members().size() == 1 ? null : Agreement.read(backup, cluster);
    if (last != null && last.hasMajority && last.open != null && !last.open.equals(newest)) {
      BackupPoint end = backup.newest().orElseThrow();
      throw new IOException(
          ("most members of --initial-cluster were restored to an earlier state than the newest. If"
                  + " they run, do not restore this one: start it empty, with"
                  + " --initial-cluster-state=existing. If they are lost, restore every member with"
                  + " --revision=%s --timeline=%s")
              .formatted(end.revision(), end.timeline()));
    }
  }

  /// The last object in `restores/`, as one member sees it.
  ///
  /// @param revision 0 if there is none, or if it is damaged
  /// @param open the restored state, if the member belongs to that cluster and has not taken the
  ///     revision yet; else null
  /// @param hasMajority whether a majority of the members have taken it, and no take-over has
  ///     replaced them since
  private record Agreement(
      long number, long revision, @Nullable RestoreTarget open, boolean hasMajority) {
    static Agreement read(Backup backup, InitialCluster cluster) throws IOException {
      List<String> names = backup.store().list(FOLDER, "", Integer.MAX_VALUE);
      long number = Backup.sequencesIn(names).stream().reduce(0L, Math::max);
      byte[] bytes = backup.store().get(Backup.name(FOLDER, number), MAX_BYTES);
      Matcher line = LINE.matcher(bytes == null ? "" : new String(bytes, UTF_8));
      if (!line.matches()) {
        return new Agreement(number, 0, null, false);
      }
      List<Long> takers = new ArrayList<>();
      for (Member member : cluster.members()) {
        if (backup.store().get(takenName(number, member.id()), 1) != null) {
          takers.add(member.id());
        }
      }
      boolean isOpen =
          line.group(2).equals(Long.toHexString(cluster.clusterId()))
              && !takers.contains(cluster.self());
      RestoreTarget state =
          new RestoreTarget(
              RestoreTarget.Unit.INDEX,
              Long.parseLong(line.group(4)),
              Long.parseLong(line.group(3)));
      long revision = Long.parseLong(line.group(1));
      TakeOver takeOver = TakeOver.read(backup);
      boolean isReplaced = takeOver != null && takeOver.revision() > revision;
      return new Agreement(
          number,
          revision,
          isOpen ? state : null,
          !isReplaced && takers.size() > cluster.members().size() / 2);
    }
  }

  private static String takenName(long number, long memberId) {
    return "%s-%x".formatted(Backup.name(FOLDER, number), memberId);
  }

  private static long agree(
      Backup backup, InitialCluster cluster, BackupPoint point, long highest, long nowMillis)
      throws IOException {
    for (int round = 0; round < MAX_ROUNDS; round++) {
      Agreement last = Agreement.read(backup, cluster);
      // A majority may have started and written since. The rest can serve only together with
      // them, so their revision is safe for it, and another would make a cluster of its own.
      if (RestoreTarget.at(point).equals(last.open)
          && (last.revision >= highest || last.hasMajority)) {
        // Only this member writes that name. A repeated request finds its own object there.
        var _ = backup.store().create(takenName(last.number, cluster.self()), new byte[] {'\n'});
        return last.revision;
      }
      long next = RecoveryRevision.above(Math.max(highest, last.revision), nowMillis);
      String line =
          "%s %x %s %s\n".formatted(next, cluster.clusterId(), point.timeline(), point.index());
      var _ = backup.store().create(Backup.name(FOLDER, last.number + 1), line.getBytes(UTF_8));
    }
    throw new IOException("the objects in " + FOLDER + "/ keep changing, or are not stored");
  }
}
