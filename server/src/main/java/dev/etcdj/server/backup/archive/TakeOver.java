package dev.etcdj.server.backup.archive;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The record of the latest `backup restore --take-over`, which nothing else writes (ADR 37).
///
/// ```
/// takeovers/latest             1 REVISION CLUSTER-ID TIMELINE-ID...
/// takeovers/REVISION-revoked   a member whose fence was lifted has overruled that record
/// ```
///
/// It is not encrypted, because the old site may lack the newest key.
///
/// @param revision at which the restored cluster begins. Every later recovery is above it
/// @param clusterId of the restored cluster
/// @param timelineIds whose clusters are replaced, newest first
public record TakeOver(long revision, long clusterId, List<Long> timelineIds) {
  private static final String LATEST = "takeovers/latest";
  private static final Pattern LINE = Pattern.compile("1 [0-9]{1,18}( [0-9a-f]{16})+\n");
  private static final int MAX_TIMELINES = 64;
  private static final int MAX_BYTES = 2 << 10;

  public TakeOver {
    timelineIds = List.copyOf(timelineIds);
  }

  /// Returns null if there is no record, or if it is damaged or has a newer format.
  public static @Nullable TakeOver read(Backup backup) throws IOException {
    byte[] bytes = backup.store().get(LATEST, MAX_BYTES);
    String line = bytes == null ? "" : new String(bytes, US_ASCII);
    if (!LINE.matcher(line).matches()) {
      return null;
    }
    String[] words = line.strip().split(" ", -1);
    return new TakeOver(
        Long.parseLong(words[1]),
        HexFormat.fromHexDigitsToLong(words[2]),
        Arrays.stream(words, 3, words.length).map(HexFormat::fromHexDigitsToLong).toList());
  }

  /// Declares that a restored cluster replaces all that have a timeline in the backup, and all that
  /// earlier take-overs have replaced. It is durable on return.
  public static void record(Backup backup, long revision, long clusterId) throws IOException {
    Set<Long> timelines = new LinkedHashSet<>();
    LogHeader head = backup.newestHeader();
    if (head != null) {
      timelines.add(head.timelineId());
    }
    // A drill or a restore by auto-join may have begun a timeline since the old site was lost.
    for (SnapshotManifest snapshot : backup.readableSnapshots().reversed()) {
      timelines.add(snapshot.timelineId());
    }
    TakeOver earlier = read(backup);
    if (earlier != null) {
      timelines.addAll(earlier.timelineIds);
    }
    StringBuilder line = new StringBuilder("1 " + revision + " " + hex(clusterId));
    timelines.stream().limit(MAX_TIMELINES).forEach(id -> line.append(' ').append(hex(id)));
    // A later recovery must go above this revision, or the record would replace its cluster too.
    BackupRevisions.reserve(backup, revision);
    backup.store().put(LATEST, line.append('\n').toString().getBytes(US_ASCII));
  }

  private static String hex(long id) {
    return HexFormat.of().toHexDigits(id);
  }

  /// Whether a take-over can concern a member with this claim. A successor's claim does not show
  /// that its cluster is older than the take-over: `backup claim` gives it to any cluster.
  public static boolean concerns(TimelineClaim claim) {
    return claim.kind() == TimelineClaim.Kind.OWNER || claim.kind() == TimelineClaim.Kind.RESTORED;
  }

  /// Whether the record names the cluster of a member with these claims and this revision.
  public boolean replaces(List<TimelineClaim> claims, long memberRevision) {
    return memberRevision < revision
        && claims.stream()
            .anyMatch(claim -> concerns(claim) && timelineIds.contains(claim.timelineId()));
  }

  public boolean isRevoked(Backup backup) throws IOException {
    return backup.store().get(revocation(), 1) != null;
  }

  /// Makes the record void for all members. It is durable on return.
  public void revoke(Backup backup) throws IOException {
    var _ = backup.store().create(revocation(), new byte[] {'\n'});
  }

  private String revocation() {
    return "takeovers/" + revision + "-revoked";
  }
}
