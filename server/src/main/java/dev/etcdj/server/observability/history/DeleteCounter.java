package dev.etcdj.server.observability.history;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.etcdj.core.pipeline.CallLifecycle;
import dev.etcdj.core.statemachine.apply.AppliedEntry;
import dev.etcdj.core.statemachine.apply.ApplyListener;
import dev.etcdj.core.statemachine.apply.EntryTimes;
import dev.etcdj.core.statemachine.apply.LocalProposals;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreEvent;
import dev.etcdj.proto.check.OwnedBy;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Counts the deleted keys by prefix, on the apply loop, for [KeyLosses].
public final class DeleteCounter {
  /// Enough for `/registry/GROUP/RESOURCE/NAMESPACE/`.
  private static final int MAX_SEGMENTS = 4;

  /// For each number of segments. Further prefixes count only for their parents.
  private static final int MAX_PREFIXES = 256;

  /// Deletes under one prefix.
  ///
  /// @param leased those of the keys that ended with their lease
  /// @param client the one that deleted most keys, by a majority vote; empty if it is not known
  /// @param lead the votes by which that client is ahead
  record Deletes(
      long firstRevision, long lastRevision, long keys, long leased, String client, long lead) {
    Deletes plus(Deletes next) {
      long votes = client.equals(next.client) ? lead + next.lead : lead - next.lead;
      return new Deletes(
          firstRevision,
          next.lastRevision,
          keys + next.keys,
          leased + next.leased,
          votes >= 0 ? client : next.client,
          Math.abs(votes));
    }
  }

  @GuardedBy("this")
  private Map<ByteString, Deletes> counts = new HashMap<>();

  @GuardedBy("this")
  private final int[] prefixesByDepth = new int[MAX_SEGMENTS + 1];

  /// The changes of the entry that is being applied, if it deletes a key.
  @OwnedBy("apply-loop")
  private List<StoreEvent> changes = List.of();

  /// Returns a sink that shows the store's changes to this counter, too.
  public KvStore.EventSink before(KvStore.EventSink next) {
    return (revision, events) -> {
      for (int i = 0; i < events.size(); i++) {
        if (events.get(i).delete()) {
          changes = events;
          break;
        }
      }
      next.committed(revision, events);
    };
  }

  /// Returns a listener that tells this counter who has caused each change.
  public ApplyListener around(ApplyListener next) {
    return new Causes(next);
  }

  @OwnedBy("apply-loop")
  private final class Causes implements ApplyListener {
    private final ApplyListener next;

    /// A member proposes an entry when it starts. Those before it are old, and of unknown times.
    private boolean hasCaughtUp;

    private String client = "";

    Causes(ApplyListener next) {
      this.next = next;
    }

    @Override
    public long nanos() {
      return next.nanos();
    }

    @Override
    public void localProposalApplied(
        AppliedEntry entry,
        LocalProposals.PendingProposal proposal,
        EntryTimes times,
        long applied) {
      hasCaughtUp = true;
      if (!changes.isEmpty() && proposal.callback() instanceof CallLifecycle<?> call) {
        client = call.address() + (call.user().isEmpty() ? "" : " (user " + call.user() + ")");
      }
      next.localProposalApplied(entry, proposal, times, applied);
    }

    @Override
    public void applied(AppliedEntry entry, long nanos) {
      if (!changes.isEmpty()) {
        if (hasCaughtUp) {
          count(changes, entry.result() instanceof ApplyResult.Revoked, client);
        }
        changes = List.of();
        client = "";
      }
      next.applied(entry, nanos);
    }
  }

  /// Counts the deletes among the changes of one revision. Neighbours mostly share their prefix.
  synchronized void count(List<StoreEvent> events, boolean byLease, String client) {
    for (int at = 0; at < events.size(); ) {
      long revision = events.get(at).revision().main();
      ByteString prefix = PrefixGrowth.cut(events.get(at).key(), MAX_SEGMENTS);
      long keys = 0;
      do {
        keys += events.get(at++).delete() ? 1 : 0;
      } while (at < events.size()
          && PrefixGrowth.cut(events.get(at).key(), MAX_SEGMENTS).equals(prefix));
      // Kubernetes' Events expire in bulk all the time.
      if (keys > 0 && !(byLease && prefix.toStringUtf8().contains("/events/"))) {
        add(
            prefix,
            new Deletes(
                revision, revision, keys, byLease ? keys : 0, client, client.isEmpty() ? 0 : keys));
      }
    }
  }

  @GuardedBy("this")
  private void add(ByteString longest, Deletes deletes) {
    for (int depth = 0; depth <= MAX_SEGMENTS; depth++) {
      ByteString prefix = PrefixGrowth.cut(longest, depth);
      Deletes earlier = counts.get(prefix);
      if (earlier != null) {
        counts.put(prefix, earlier.plus(deletes));
      } else if (prefixesByDepth[depth] < MAX_PREFIXES) {
        prefixesByDepth[depth]++;
        // A substring would keep the whole request in memory.
        counts.put(ByteString.copyFrom(prefix.toByteArray()), deletes);
      }
      if (prefix.size() == longest.size()) {
        return;
      }
    }
  }

  /// Returns the deletes since the last call.
  synchronized Map<ByteString, Deletes> take() {
    Map<ByteString, Deletes> taken = counts;
    counts = new HashMap<>();
    Arrays.fill(prefixesByDepth, 0);
    return taken;
  }
}
