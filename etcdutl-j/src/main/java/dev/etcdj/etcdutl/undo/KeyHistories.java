package dev.etcdj.etcdutl.undo;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Collects the versions that a source has of the chosen keys, and tells which one each key gets.
/// The versions are on disk. That of a delete has the version 0 and the revision of the delete.
public final class KeyHistories implements Closeable {
  /// The state that a key gets.
  ///
  /// @param laterWrites the puts after that state, other than those with a deletion mark
  /// @param lastLease the lease of the last put
  /// @param earlierDelete the revision of the first delete, if it removed another value; else 0
  /// @param isDeletedLater the key stays absent, because it was deleted after the mistake
  /// @param removesMark the write only stops a deletion that the mistake has begun
  record Choice(
      KeyValue wanted,
      long laterWrites,
      long lastLease,
      long earlierDelete,
      boolean isDeletedLater,
      boolean removesMark) {
    Choice(KeyValue wanted, long laterWrites, long lastLease, long earlierDelete) {
      this(wanted, laterWrites, lastLease, earlierDelete, false, false);
    }
  }

  /// The source is not of the cluster that the undo would write to.
  public static final class OtherClusterException extends IOException {
    private static final long serialVersionUID = 1;

    public OtherClusterException(String evidence) {
      super(
          "the source seems to be of another cluster: %s. Check --endpoints. If the source is right, for example from before a restore, add --other-cluster"
              .formatted(evidence));
    }
  }

  private final ByteString prefix;
  private final Predicate<ByteString> filter;
  private final ByteString namespaceKey;
  private final VersionSorter sorter;

  /// The revisions at which the Namespace got or lost its deletion mark.
  private final NavigableMap<Long, Boolean> namespaceMarks = new TreeMap<>(Map.of(0L, false));

  private long revision;
  private boolean takesLastValues;
  private long sharedAfter;
  private long sharedThrough;

  /// The last revision of the mistake.
  private long mistakeEnd = Long.MAX_VALUE;

  /// Whether the versions include every change up to `mistakeEnd`.
  private boolean hasWholeMistake;

  private long ignoredAfter;
  private long ignoredThrough;

  /// @param namespaceKey the key of the Namespace whose objects are chosen; empty if there is none
  public KeyHistories(
      ByteString prefix, Predicate<ByteString> filter, ByteString namespaceKey, Path scratch) {
    this.prefix = prefix;
    this.filter = filter;
    this.namespaceKey = namespaceKey;
    this.sorter = new VersionSorter(scratch, VersionSorter.RUN_BYTES);
  }

  public ByteString prefix() {
    return prefix;
  }

  /// The versions of a key must come in revision order.
  public void add(KeyValue version) {
    // The empty key only carries a raised revision.
    if (version.key().isEmpty() || !version.key().startsWith(prefix)) {
      return;
    }
    if (version.key().equals(namespaceKey)) {
      boolean isMarked = ObjectPreview.isMarked(version);
      if (isMarked != namespaceMarks.lastEntry().getValue()) {
        namespaceMarks.put(version.modRevision(), isMarked);
      }
    }
    if (filter.test(version.key())) {
      sorter.add(version);
    }
  }

  /// Adds the keys that the cluster had at a revision.
  public void addState(LiveCluster cluster, long at) throws IOException {
    KeyCursor keys = cluster.keys(prefix, at);
    for (KeyValue version = keys.next(); version != null; version = keys.next()) {
      add(version);
    }
  }

  /// Adds the cluster's changes after a revision.
  ///
  /// @return the revision up to which a compaction has removed some of them; 0 if it has not
  public long addChanges(LiveCluster cluster, long after) throws IOException, InterruptedException {
    long newest = cluster.header(prefix).revision();
    long start = Math.max(after, cluster.oldestRevision(prefix));
    while (start < newest) {
      long compacted =
          EventReplay.read(
              cluster,
              KeyRange.prefix(prefix),
              start + 1,
              newest,
              event -> add(KeyValue.of(event.getKv())));
      if (compacted == 0) {
        break;
      }
      start = compacted;
    }
    return start > after ? start : 0;
  }

  /// Makes the plan fail if a key of the cluster has a write in these revisions that the source
  /// lacks. Two clusters with the same flags have the same IDs, so only that tells them apart.
  public void requireSameWrites(long after, long through) {
    sharedAfter = after;
    sharedThrough = through;
  }

  /// Ignores the versions of these revisions, which a restore may have dropped.
  public void ignore(long after, long through) {
    ignoredAfter = after;
    ignoredThrough = through;
  }

  /// Gives each key the state that it had at a revision.
  public void chooseState(long at) {
    revision = at;
  }

  /// Gives each key that was deleted after a revision, or is marked for deletion, its last value
  /// without a mark. Call it after the last version was added.
  ///
  /// @return `after`, or the revision before the Namespace's mark if it was being deleted by then
  public long chooseLastValues(long after) {
    Map.Entry<Long, Boolean> mark = Objects.requireNonNull(namespaceMarks.floorEntry(after));
    takesLastValues = true;
    revision = mark.getValue() ? mark.getKey() - 1 : after;
    return revision;
  }

  /// Limits [#chooseLastValues] to the keys that were deleted or marked up to a revision, and not
  /// deleted again later. Call it after the last version was added.
  ///
  /// @param completeThrough the versions include every change up to this revision
  /// @return `last`, or the end of the Namespace's deletion if that was going on by then; that is
  ///     `Long.MAX_VALUE` while it has not ended
  public long endMistakeAt(long last, long completeThrough) {
    boolean isTerminating = Objects.requireNonNull(namespaceMarks.floorEntry(last)).getValue();
    mistakeEnd =
        isTerminating
            ? Objects.requireNonNullElse(namespaceMarks.higherKey(last), Long.MAX_VALUE)
            : last;
    hasWholeMistake = completeThrough >= mistakeEnd;
    return mistakeEnd;
  }

  @Nullable ByteString peekKey() throws IOException {
    return sorter.peekKey();
  }

  /// Call it in key order.
  ///
  /// @param live the key's state in the cluster
  Choice choose(KeyValue live) throws IOException {
    ByteString key = live.key();
    Summary summary = new Summary(KeyChange.absent(key));
    boolean isExplained = live.modRevision() <= sharedAfter || live.modRevision() > sharedThrough;
    for (KeyValue version = sorter.next(key); version != null; version = sorter.next(key)) {
      long at = version.modRevision();
      isExplained |= version.equals(live);
      if (at > ignoredAfter && at <= ignoredThrough) {
        continue;
      }
      if (live.version() != 0 && at > live.modRevision() && at <= sharedThrough) {
        throw new OtherClusterException(
            "its revision %d is a write that this cluster lacks".formatted(at));
      }
      summary.add(version);
    }
    if (!isExplained && filter.test(key)) {
      throw new OtherClusterException(
          "its revision %d is another write than this cluster's".formatted(live.modRevision()));
    }
    return takesLastValues ? summary.lastValue(live) : summary.state();
  }

  /// What the versions of one key have shown so far.
  private final class Summary {
    private KeyValue atRevision;

    /// The last value without a mark since the key was created, or else one with a mark.
    private KeyValue last;

    /// What `last` was at the latest delete after `revision`.
    private KeyValue deleted;

    /// The first delete after `revision`, or 0, and the value that it removed.
    private long firstDelete;

    private ByteString firstDeletedValue = ByteString.EMPTY;
    private long putsSinceRevision;
    private long putsSinceDelete;

    /// Whether the latest version within the mistake has a deletion mark. Kubernetes finishes that
    /// deletion later, so the mistake also includes the key's next delete.
    private boolean isTerminating;

    private boolean isWrittenAfterMistake;
    private boolean isDeletedAfterMistake;

    Summary(KeyValue absent) {
      atRevision = absent;
      last = absent;
      deleted = absent;
    }

    void add(KeyValue version) {
      boolean isDelete = version.version() == 0;
      boolean isLater = version.modRevision() > revision;
      boolean isMarked =
          !isDelete && (isLater || takesLastValues) && ObjectPreview.isMarked(version);
      if (version.modRevision() > mistakeEnd && !(isTerminating && (isDelete || isMarked))) {
        isTerminating = false;
        isWrittenAfterMistake = true;
        isDeletedAfterMistake |= isDelete;
        putsSinceDelete += isDelete || isMarked ? 0 : 1;
        return;
      }
      isTerminating = isMarked;
      if (isDelete) {
        deleted = isLater && last.version() != 0 ? last : deleted;
        if (firstDelete == 0 && deleted.version() != 0) {
          firstDelete = version.modRevision();
          firstDeletedValue = deleted.value();
        }
        last = KeyChange.absent(version.key());
        putsSinceDelete = 0;
      } else if (isMarked) {
        last = last.version() == 0 ? version : last;
      } else {
        last = version;
        putsSinceRevision += isLater ? 1 : 0;
        putsSinceDelete++;
      }
      atRevision = isLater ? atRevision : last;
    }

    Choice state() {
      return new Choice(
          atRevision, putsSinceRevision, (last.version() == 0 ? deleted : last).lease(), 0);
    }

    Choice lastValue(KeyValue live) {
      if (isDeletedAfterMistake) {
        return new Choice(live, 0, 0, 0, live.version() == 0, false);
      }
      if (last.version() != 0 && (live.version() == 0 || ObjectPreview.isMarked(live))) {
        // If the source ends too early, it does not tell whether the mistake took this key.
        if (!isTerminating && (hasWholeMistake || isWrittenAfterMistake)) {
          return new Choice(live, 0, 0, 0, live.version() == 0, false);
        }
        return new Choice(last, 0, 0, earlierDelete(last), false, !ObjectPreview.isMarked(last));
      }
      return deleted.version() == 0
          ? new Choice(live, 0, 0, 0)
          : new Choice(deleted, putsSinceDelete, 0, earlierDelete(deleted));
    }

    private long earlierDelete(KeyValue wanted) {
      return wanted.value().equals(firstDeletedValue) ? 0 : firstDelete;
    }
  }

  @Override
  public void close() throws IOException {
    sorter.close();
  }
}
