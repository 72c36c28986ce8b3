package dev.etcdj.etcdutl.command.undo;

import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.decode.DecodedValue;
import dev.etcdj.etcdctl.decode.ValueDecoder;
import dev.etcdj.etcdutl.command.CommandContext;
import dev.etcdj.etcdutl.undo.KeyChange;
import dev.etcdj.etcdutl.undo.KeyChange.Kind;
import dev.etcdj.etcdutl.undo.ObjectPreview;
import dev.etcdj.etcdutl.undo.RecentChanges;
import dev.etcdj.etcdutl.undo.UndoListener;
import dev.etcdj.etcdutl.undo.UndoListener.Outcome;
import dev.etcdj.proto.text.SafeText;
import java.io.PrintStream;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Lists and counts the keys of one phase of `undo`, and prints its progress every two seconds.
final class UndoReport implements UndoListener {
  private static final long LISTED_KEYS = 20;
  private static final int MAX_OBJECT_KINDS = 1_000;
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final CommandContext context;
  private final UndoKeys chosen;
  private final boolean listsAll;
  private final long planned;
  private final LongSupplier nanoClock = System::nanoTime;
  private final long[][] counts = new long[Outcome.values().length][Kind.values().length];

  /// The planned writes by Kubernetes kind. Kinds beyond the limit are counted together.
  private final Map<String, long[]> objects = new TreeMap<>();

  private final long[] leasedKeys = new long[Kind.values().length];
  private long keysDeletedLater;
  private long markedObjects;
  private long terminatingObjects;
  private long droppedWrites;
  private long droppedKeys;
  private long keysDeletedAgain;
  private long firstOfRepeatedDeletes = Long.MAX_VALUE;
  private boolean staysTerminating;
  private boolean hasMatch;
  private long seen;
  private long printedNanos = nanoClock.getAsLong();

  /// @param planned the number of keys to write; 0 while the plan is made
  UndoReport(CommandContext context, UndoKeys chosen, boolean listsAll, long planned) {
    this.context = context;
    this.chosen = chosen;
    this.listsAll = listsAll;
    this.planned = planned;
  }

  @Override
  public void on(Outcome outcome, KeyChange change) {
    long total = ++counts[outcome.ordinal()][change.kind().ordinal()];
    hasMatch = hasMatch || chosen.contains(change.key());
    if (outcome == Outcome.IGNORED) {
      staysTerminating |=
          change.key().equals(chosen.namespaceKey()) && ObjectPreview.isMarked(change.before());
    } else if (outcome == Outcome.CONFLICT || outcome == Outcome.TOO_LARGE) {
      list(outcome == Outcome.CONFLICT ? "changed meanwhile" : "too large", change);
    } else if (outcome == Outcome.UNKNOWN) {
      list("outcome unknown", change);
    } else if (outcome == Outcome.LEASE_ENDED && (listsAll || planned > 0)) {
      list("lease ended", change);
    } else if (outcome == Outcome.LEASED && listsAll) {
      list("left out, with a lease", change);
    } else if (outcome == Outcome.NOT_ASKED && change.kind() == Kind.CHANGE) {
      terminatingObjects += ObjectPreview.isMarked(change.before()) ? 1 : 0;
    } else if (outcome == Outcome.ACCEPTED && planned == 0) {
      countObject(change);
      // Keys with a lease are listed apart, so that many other keys cannot hide a lock.
      int kind = change.kind().ordinal();
      boolean isLeased = change.changesLease();
      long number = isLeased ? ++leasedKeys[kind] : total - leasedKeys[kind];
      String label = (isLeased ? "with a lease: " : "") + change.kind().verb();
      if (listsAll || number <= LISTED_KEYS) {
        list(label, change);
        ObjectPreview.of(change).forEach(line -> context.out.print("            " + line + "\n"));
      } else if (number == LISTED_KEYS + 1) {
        context.out.print("  " + label + "  ... (--list-all shows the others)\n");
      }
    }
    seen++;
    progress(
        () ->
            planned == 0
                ? "comparing: " + keys(seen)
                : "writing: " + seen + " of " + keys(planned));
  }

  private void countObject(KeyChange change) {
    boolean deletes = change.kind() == Kind.DELETE;
    DecodedValue value =
        ValueDecoder.decode(change.key(), (deletes ? change.before() : change.after()).value());
    markedObjects += !deletes && ObjectPreview.isMarked(value) ? 1 : 0;
    String kind = ObjectPreview.kind(value);
    if (kind.isEmpty()) {
      kind = chosen.parse(change.key()).map(key -> SafeText.of(key.resource())).orElse("");
    }
    if (!kind.isEmpty()) {
      String row =
          objects.size() < MAX_OBJECT_KINDS || objects.containsKey(kind) ? kind : "(others)";
      objects.computeIfAbsent(row, _ -> new long[Kind.values().length])[change.kind().ordinal()]++;
    }
  }

  @Override
  public void drops(ByteString key, long writes) {
    droppedWrites += writes;
    if (++droppedKeys <= LISTED_KEYS || listsAll) {
      context.out.print("  later writes dropped  " + SafeText.of(key) + "\n");
    }
  }

  @Override
  public void deletedLater(ByteString key) {
    keysDeletedLater++;
    if (listsAll) {
      context.out.print("  deleted later  " + SafeText.of(key) + "\n");
    }
  }

  @Override
  public void deletedAgain(ByteString key, long firstRevision) {
    firstOfRepeatedDeletes = Math.min(firstOfRepeatedDeletes, firstRevision);
    if (++keysDeletedAgain <= LISTED_KEYS || listsAll) {
      context.out.print("  deleted more than once  " + SafeText.of(key) + "\n");
    }
  }

  /// Whether the source or the cluster has any of the chosen keys.
  boolean hasMatch() {
    return hasMatch;
  }

  private void list(String label, KeyChange change) {
    context.out.print("  " + label + "  " + SafeText.of(change.key()) + "\n");
  }

  void progress(Supplier<String> line) {
    if (nanoClock.getAsLong() - printedNanos >= INTERVAL_NANOS) {
      printedNanos = nanoClock.getAsLong();
      context.err.print(line.get() + "\n");
    }
  }

  long count(Outcome outcome) {
    return Arrays.stream(counts[outcome.ordinal()]).sum();
  }

  private long count(Outcome outcome, Kind kind) {
    return counts[outcome.ordinal()][kind.ordinal()];
  }

  void printTotals() {
    if (!objects.isEmpty()) {
      String row = "%8s  %8s  %8s  %s\n";
      context.out.printf(row, "CREATE", "CHANGE", "DELETE", "KIND");
      objects.forEach((kind, sums) -> context.out.printf(row, sums[0], sums[1], sums[2], kind));
    }
    context.out.printf(
        planned == 0
            ? "Plan: %s to create, %s to change, %s to delete.\n"
            : "Written: %s created, %s changed, %s deleted.\n",
        count(Outcome.ACCEPTED, Kind.CREATE),
        count(Outcome.ACCEPTED, Kind.CHANGE),
        count(Outcome.ACCEPTED, Kind.DELETE));
    leftOut(
        count(Outcome.NOT_ASKED, Kind.CHANGE), "changed since then, which --overwrite puts back");
    leftOut(count(Outcome.NOT_ASKED, Kind.DELETE), "created since then, which --delete removes");
    leftOut(keysDeletedLater, "deleted after --through-revision");
    leftOut(
        count(Outcome.LEASED),
        "with a lease, which --leased writes too; a lock among them would change its holder");
    leftOut(count(Outcome.LEASE_ENDED), "whose lease has ended");
    leftOut(count(Outcome.CONFLICT), "that another client has written meanwhile");
    leftOut(count(Outcome.UNKNOWN), "that may have been written, and deleted again");
    leftOut(
        count(Outcome.TOO_LARGE),
        "too large for a guarded write; raise the members' --max-request-bytes");
    if (droppedWrites > 0) {
      context.out.printf(
          "Dropped: %s later %s to %s. With --last-values, a key that is gone gets its last value.\n",
          droppedWrites, droppedWrites == 1 ? "write" : "writes", keys(droppedKeys));
    }
    if (keysDeletedAgain > 0) {
      context.out.printf(
          "Deleted more than once: %s. The plan has the values from before the last delete. For those from before the first, give --revision %s without --last-values.\n",
          keys(keysDeletedAgain), firstOfRepeatedDeletes - 1);
    }
    if (staysTerminating) {
      context.out.print(
          "The namespace stays marked for deletion, so Kubernetes would delete all of its objects again.\n");
    }
    if (markedObjects > 0) {
      context.out.printf(
          "Kubernetes would delete %s again, because the state to write is marked for deletion. Use --last-values or an earlier state.\n",
          keys(markedObjects));
    }
    if (terminatingObjects > 0) {
      context.out.printf(
          "Kubernetes is still deleting %s, which --overwrite puts back.\n",
          keys(terminatingObjects));
    }
  }

  private void leftOut(long count, String reason) {
    if (count > 0) {
      context.out.print("Left out: " + keys(count) + " " + reason + ".\n");
    }
  }

  /// @param advice a sentence on how to see the changes before the history
  static void print(PrintStream out, RecentChanges.Summary history, String advice) {
    String row = "%-20s  %-6s  %8s  %-25s  %s\n";
    if (history.bursts().isEmpty()) {
      out.print("The history has no change of these keys.\n");
    } else {
      out.print("The latest writes and the largest deletes:\n");
      out.printf(row, "TIME", "WRITE", "KEYS", "STATE BEFORE IT", "FIRST KEY");
    }
    for (RecentChanges.Burst burst : history.bursts()) {
      Instant time = burst.time();
      out.printf(
          row,
          time == null ? "unknown" : time.truncatedTo(ChronoUnit.SECONDS),
          burst.kind().verb(),
          burst.keys(),
          "--revision " + (burst.firstRevision() - 1),
          SafeText.of(burst.firstKey())
              + (burst.lastRevision() == burst.firstRevision()
                  ? ""
                  : " (one by one, up to revision " + burst.lastRevision() + ")"));
    }
    if (history.compactedRevision() > 0) {
      out.printf("The history begins at revision %s. %s\n", history.compactedRevision(), advice);
    }
  }

  static String keys(long count) {
    return count + (count == 1 ? " key" : " keys");
  }
}
