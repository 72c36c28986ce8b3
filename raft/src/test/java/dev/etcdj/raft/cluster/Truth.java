package dev.etcdj.raft.cluster;

import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.message.ReadConfirmation;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// What a spectator who sees every node at once knows, and what may never contradict it: the five
/// guarantees of figure 3.2 of the thesis.
final class Truth {
  private record EntryId(long term, long index) {}

  private record Content(EntryType type, Bytes data, long previousTerm) {}

  /// An entry as first applied, and the term of the node that did.
  private record Applied(Entry entry, long seenInTerm) {}

  private record Candidacy(long term, long candidate) {}

  private final Map<Candidacy, Set<Long>> votes = new HashMap<>();
  private final TreeMap<Long, Long> leaders = new TreeMap<>();
  private final Map<EntryId, Content> written = new HashMap<>();
  private final TreeMap<Long, Applied> applied = new TreeMap<>();

  /// The ways in which reads were confirmed.
  final Set<ReadConfirmation> confirmations = EnumSet.noneOf(ReadConfirmation.class);

  /// The leader of `term` would confirm a read by its lease now (ADR 36).
  void holdsLease(long term) {
    require(
        leaders.higherKey(term) == null, "a leader with a lease has no successor: term " + term);
  }

  /// A vote was given to another node.
  void voted(long voter, long candidate, long term) {
    votes.computeIfAbsent(new Candidacy(term, candidate), _ -> new HashSet<>()).add(voter);
  }

  /// Counts the votes again, without raft's own arithmetic (thesis §4.3).
  private void requireElected(SimNode node, long term) {
    require(!node.conf().learners().contains(node.id), "a learner never leads: " + node.id);
    Set<Long> given = votes.getOrDefault(new Candidacy(term, node.id), Set.of());
    for (List<Long> half : List.of(node.conf().voters(), node.conf().votersOutgoing())) {
      long count = half.stream().filter(id -> id == node.id || given.contains(id)).count();
      require(
          half.isEmpty() || count > half.size() / 2,
          "a leader has a majority of each set of voters: %d has %s in %s"
              .formatted(node.id, given, node.conf()));
    }
  }

  /// A change of the configuration is appended only when the one before it is applied (RAFT-90).
  void appendsChange(Entry change, List<Entry> log) {
    for (Entry earlier : log) {
      if (earlier.type() != EntryType.NORMAL && earlier.index() < change.index()) {
        require(
            earlier.index() <= highestApplied(),
            "one change of the configuration at a time: entries %d and %d"
                .formatted(earlier.index(), change.index()));
      }
    }
  }

  /// Election safety: one leader a term. Leader completeness: it has all that was committed in
  /// earlier terms.
  void becameLeader(SimNode node, long term) {
    Long other = leaders.putIfAbsent(term, node.id);
    require(
        other == null || other == node.id, "one leader in a term: two in term %d".formatted(term));
    if (other != null) {
      return;
    }
    requireElected(node, term);
    applied.forEach(
        (index, known) -> {
          if (known.seenInTerm() < term) {
            long has = node.termInWholeLog(index);
            require(
                has == SimNode.COMPACTED || has == known.entry().term(),
                "a leader has what is committed: %d of term %d has term %d at index %d, not %d"
                    .formatted(node.id, term, has, index, known.entry().term()));
          }
        });
  }

  /// Log matching: an index and a term name one entry, and one predecessor.
  void wrote(Entry entry, long previousTerm) {
    Content content = new Content(entry.type(), entry.data(), previousTerm);
    Content other = written.putIfAbsent(new EntryId(entry.term(), entry.index()), content);
    require(
        other == null || other.equals(content),
        "two entries %d/%d".formatted(entry.term(), entry.index()));
  }

  /// State machine safety: nobody applies another entry at this index.
  void applied(SimNode node, Entry entry, long nodeTerm) {
    Applied other = applied.putIfAbsent(entry.index(), new Applied(entry, nodeTerm));
    require(
        other == null || other.entry().equals(entry),
        "a committed entry never changes: node %d applies %s, another applied %s"
            .formatted(node.id, entry, other == null ? null : other.entry()));
  }

  /// A snapshot stands for entries that were applied by somebody.
  void installed(SimNode node, long index, long term) {
    Applied known = applied.get(index);
    require(
        known != null && known.entry().term() == term,
        "node %d installs %d/%d, which nobody applied".formatted(node.id, term, index));
  }

  long highestApplied() {
    return applied.isEmpty() ? 0 : applied.lastKey();
  }

  int leadersSeen() {
    return leaders.size();
  }

  /// @param otherwise may begin with the name of the check and a colon
  static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new AssertionError(otherwise);
    }
  }
}
