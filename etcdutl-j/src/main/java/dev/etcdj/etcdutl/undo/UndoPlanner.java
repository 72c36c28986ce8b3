package dev.etcdj.etcdutl.undo;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.etcdutl.undo.UndoListener.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Compares a wanted state with the cluster's, and saves the differences as a [PlanFile]. It writes
/// nothing to the cluster.
public final class UndoPlanner {

  /// When the cache is full, the lease that was used least recently is dropped.
  private static final int MAX_CACHED_LEASES = 10_000;

  private final LiveCluster cluster;
  private final Path file;
  private final Predicate<ByteString> filter;
  private final UndoListener listener;
  private final SequencedMap<Long, Boolean> leases = new LinkedHashMap<>(16, 0.75f, true);

  /// @param file where the plan is saved
  /// @param filter accepts the keys that may be written
  public UndoPlanner(
      LiveCluster cluster, Path file, Predicate<ByteString> filter, UndoListener listener) {
    this.cluster = cluster;
    this.file = file;
    this.filter = filter;
    this.listener = listener;
  }

  /// Plans the changes of the given kinds that lead to the states which `source` chooses.
  ///
  /// @param changesLeases whether the plan may give keys to leases, and take keys from them
  public void undo(KeyHistories source, Set<KeyChange.Kind> kinds, boolean changesLeases)
      throws IOException {
    ByteString prefix = source.prefix();
    KeyCursor live = cluster.keys(prefix, 0);
    try (PlanFile.Output plan =
        new PlanFile.Output(file, cluster.header(prefix).clusterId(), prefix)) {
      KeyValue current = live.next();
      while (source.peekKey() != null || current != null) {
        KeyValue state = stateOf(firstKey(source.peekKey(), current), current);
        KeyHistories.Choice choice = source.choose(state);
        KeyChange change = new KeyChange(state, choice.wanted());
        Outcome asked = Outcome.ACCEPTED;
        if (change.changesLease() && !changesLeases) {
          asked = Outcome.LEASED;
        } else if (!kinds.contains(change.kind()) && !choice.removesMark()) {
          asked = Outcome.NOT_ASKED;
        }
        Outcome outcome = add(plan, change, asked);
        long lastLease = choice.lastLease();
        if (choice.laterWrites() > 0
            && (outcome == Outcome.ACCEPTED
                || (state.version() == 0
                    && (lastLease == 0 || (changesLeases && !hasEnded(lastLease)))))) {
          listener.drops(state.key(), choice.laterWrites());
        }
        if (choice.isDeletedLater()) {
          listener.deletedLater(state.key());
        }
        if (outcome == Outcome.ACCEPTED && choice.earlierDelete() > 0) {
          listener.deletedAgain(state.key(), choice.earlierDelete());
        }
        current = state.version() == 0 ? current : live.next();
      }
      plan.finish();
    }
  }

  /// Plans the changes of an earlier plan that have not been written.
  ///
  /// A key that is absent may have been written and deleted again, which only the history tells.
  public void resume(Path earlier) throws IOException, InterruptedException {
    ByteString prefix = prefixOf(earlier);
    PlanProgress progress = PlanProgress.of(earlier);
    try (VersionSorter written = newSorter()) {
      boolean hasHistory = addPutsAndDeletes(prefix, progress.revision(), written);
      replan(
          earlier,
          KeyChange::after,
          (change, state) -> {
            if (!state.equals(change.before()) || written.next(change.key()) != null) {
              return Outcome.CONFLICT;
            }
            return hasHistory || change.isRepeatable() || !progress.mayHaveSent(change.key())
                ? Outcome.ACCEPTED
                : Outcome.UNKNOWN;
          });
    }
  }

  /// Plans to take back the changes of an earlier plan that have been written, except where
  /// somebody has written the key since, even with the same value.
  public void revert(Path earlier) throws IOException, InterruptedException {
    ByteString prefix = prefixOf(earlier);
    PlanProgress progress = PlanProgress.of(earlier);
    try (VersionSorter own = newSorter();
        VersionSorter history = newSorter()) {
      PlanWrites.read(earlier, own::add);
      // Only the history tells whether a key that is absent was created and deleted again.
      if (hasDelete(earlier)) {
        long start = Math.max(progress.revision(), cluster.oldestRevision(prefix));
        var _ = addPutsAndDeletes(prefix, start, history);
      }
      replan(
          earlier,
          KeyChange::before,
          (change, state) ->
              change.hasLedTo(state)
                      && (progress.isEmpty() || progress.mayHaveSent(change.key()))
                      && isOwnWrite(state, own, history)
                  ? Outcome.ACCEPTED
                  : Outcome.CONFLICT);
    }
  }

  /// A write whose response was lost has no record, so the key's value and version must do.
  private static boolean isOwnWrite(KeyValue state, VersionSorter own, VersionSorter history)
      throws IOException {
    ByteString key = state.key();
    long revision = -1;
    for (KeyValue write = own.next(key); write != null; write = own.next(key)) {
      revision = Math.max(revision, write.modRevision());
    }
    if (state.version() != 0) {
      return revision < 0 || revision == state.modRevision();
    }
    for (KeyValue event = history.next(key); event != null; event = history.next(key)) {
      if (revision < 0 ? event.version() != 0 : event.modRevision() > revision) {
        return false;
      }
    }
    return revision != PlanWrites.NOT_WRITTEN;
  }

  private static boolean hasDelete(Path plan) throws IOException {
    try (PlanFile.Input changes = new PlanFile.Input(plan)) {
      for (KeyChange change = changes.next(); change != null; change = changes.next()) {
        if (change.kind() == KeyChange.Kind.DELETE) {
          return true;
        }
      }
      return false;
    }
  }

  private VersionSorter newSorter() {
    return new VersionSorter(Objects.requireNonNull(file.getParent()), VersionSorter.RUN_BYTES);
  }

  /// Adds the cluster's writes after a revision, without their values.
  ///
  /// @return false if a compaction has removed some
  private boolean addPutsAndDeletes(ByteString prefix, long after, VersionSorter writes)
      throws IOException, InterruptedException {
    long newest = cluster.header(prefix).revision();
    return after >= newest
        || EventReplay.read(
                cluster,
                KeyRange.prefix(prefix),
                after + 1,
                newest,
                event -> writes.add(KeyValue.of(event.getKv().toBuilder().clearValue().build())))
            == 0;
  }

  /// @throws IOException also if the plan is for another cluster
  private ByteString prefixOf(Path earlier) throws IOException {
    try (PlanFile.Input changes = new PlanFile.Input(earlier)) {
      long clusterId = cluster.header(changes.prefix).clusterId();
      if (clusterId != changes.clusterId) {
        throw new IOException(
            "%s is a plan for cluster %x, but --endpoints leads to cluster %x"
                .formatted(earlier, changes.clusterId, clusterId));
      }
      return changes.prefix;
    }
  }

  /// Decides whether a key of an earlier plan may be written in its present state.
  private interface StateCheck {
    Outcome of(KeyChange change, KeyValue state) throws IOException;
  }

  private void replan(Path earlier, Function<KeyChange, KeyValue> wanted, StateCheck check)
      throws IOException {
    try (PlanFile.Input changes = new PlanFile.Input(earlier);
        PlanFile.Output plan = new PlanFile.Output(file, changes.clusterId, changes.prefix)) {
      KeyCursor live = cluster.keys(changes.prefix, 0);
      KeyValue current = live.next();
      for (KeyChange change = changes.next(); change != null; change = changes.next()) {
        while (current != null && KeyCursor.ORDER.compare(current.key(), change.key()) < 0) {
          current = live.next();
        }
        KeyValue state = stateOf(change.key(), current);
        add(plan, new KeyChange(state, wanted.apply(change)), check.of(change, state));
      }
      plan.finish();
    }
  }

  private static ByteString firstKey(@Nullable ByteString one, @Nullable KeyValue other) {
    return one != null && (other == null || KeyCursor.ORDER.compare(one, other.key()) < 0)
        ? one
        : Objects.requireNonNull(other).key();
  }

  /// @param next a cursor's first pair that is not below `key`
  private static KeyValue stateOf(ByteString key, @Nullable KeyValue next) {
    return next != null && next.key().equals(key) ? next : KeyChange.absent(key);
  }

  /// @param otherwise the outcome if the key needs the change and can have it
  private Outcome add(PlanFile.Output plan, KeyChange change, Outcome otherwise)
      throws IOException {
    Outcome outcome = otherwise;
    if (change.isDoneIn(change.before()) || !filter.test(change.key())) {
      outcome = Outcome.IGNORED;
    } else if (hasEnded(change.after().lease())) {
      outcome = Outcome.LEASE_ENDED;
    } else if (outcome == Outcome.ACCEPTED) {
      plan.add(change);
    }
    listener.on(outcome, change);
    return outcome;
  }

  private boolean hasEnded(long lease) {
    if (leases.size() > MAX_CACHED_LEASES) {
      leases.pollFirstEntry();
    }
    return lease != 0 && !leases.computeIfAbsent(lease, cluster::hasLease);
  }
}
