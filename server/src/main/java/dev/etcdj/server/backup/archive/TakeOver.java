package dev.etcdj.server.backup.archive;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.etcdj.server.durable.RecoveryRevision;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The record that a cluster has replaced others. It is written before each new timeline (ADR 37).
///
/// ```
/// takeovers/latest             1 REVISION CLUSTER-ID TIMELINE-ID...
/// takeovers/REVISION-revoked   a member whose fence was lifted has overruled that record
/// ```
///
/// It is not encrypted, because the old site may lack the newest key.
///
/// @param revision the replaced clusters are below it, and every later recovery is above it
/// @param clusterId of the cluster that has taken over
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

  /// Declares that a recovered cluster replaces all that have a timeline in the backup, and all
  /// that earlier take-overs have replaced. It is durable on return.
  ///
  /// @return the claim with which a restored member begins the next timeline
  public static TimelineClaim record(Backup backup, long revision, long clusterId)
      throws IOException {
    Set<Long> timelines = new LinkedHashSet<>();
    LogHeader head = backup.newestHeader();
    if (head != null) {
      timelines.add(head.timelineId());
    }
    for (SnapshotManifest snapshot : backup.readableSnapshots().reversed()) {
      timelines.add(snapshot.timelineId());
    }
    TakeOver earlier = read(backup);
    if (earlier != null) {
      timelines.addAll(earlier.timelineIds);
    }
    write(backup, revision, clusterId, timelines);
    return head == null ? TimelineClaim.NONE : TimelineClaim.restored(head.timelineId());
  }

  /// Makes sure of the record before a running cluster begins the timeline after that of `head`.
  /// The record must name the other cluster, and no member of this one.
  ///
  /// @param revision the cluster's current one
  /// @param knowsWriter whether the cluster has or had a member with the ID of the one that wrote
  ///     `head`
  public static void recordBefore(
      Backup backup,
      LogHeader head,
      long clusterId,
      long revision,
      boolean knowsWriter,
      long nowMillis)
      throws IOException {
    long theirs = head.end().revision();
    BackupRevisions.reserve(backup, Math.max(revision, theirs));
    TakeOver earlier = read(backup);
    if (earlier != null
        && earlier.clusterId == clusterId
        && earlier.revision > theirs
        && earlier.timelineIds.contains(head.timelineId())
        && !earlier.isRevoked(backup)) {
      return;
    }
    if (RecoveryRevision.isLater(revision, theirs)) {
      if (earlier != null && RecoveryRevision.isLater(revision, earlier.revision)) {
        theirs = Math.max(theirs, earlier.revision);
      }
      // The other cluster may be ahead of its backup, and members of this one behind `revision`.
      var _ = record(backup, theirs + (revision - theirs) / 2, clusterId);
    } else if (!knowsWriter) {
      // No revision separates the two clusters, and this one may have written an older timeline.
      long above = RecoveryRevision.above(BackupRevisions.highest(backup), nowMillis);
      write(backup, above, clusterId, Set.of(head.timelineId()));
    }
  }

  private static void write(Backup backup, long revision, long clusterId, Set<Long> timelines)
      throws IOException {
    StringBuilder line = new StringBuilder("1 " + revision + " " + hex(clusterId));
    timelines.stream().limit(MAX_TIMELINES).forEach(id -> line.append(' ').append(hex(id)));
    // A later recovery must go above this revision, or the record would replace its cluster too.
    BackupRevisions.reserve(backup, revision);
    backup.store().put(LATEST, line.append('\n').toString().getBytes(US_ASCII));
  }

  private static String hex(long id) {
    return HexFormat.of().toHexDigits(id);
  }

  /// Whether the record names the cluster of a member with these claims and this revision.
  public boolean replaces(List<TimelineClaim> claims, long memberRevision) {
    return memberRevision < revision
        && claims.stream()
            .anyMatch(claim -> claim.holds() && timelineIds.contains(claim.timelineId()));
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
