package dev.etcdj.server.durable;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.wal.WalRecovery;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes a member the only one of its cluster, without asking anybody (CLUS-30): for a cluster that
/// has lost its majority for good.
///
/// The log gets entries that remove the others, and says that they are committed. Nobody has agreed
/// to that, so the others must never run again with the data they have.
final class LoneMember {
  private static final Logger LOG = LoggerFactory.getLogger(LoneMember.class);
  private static final RaftpbConfChangeCodec CODEC = new RaftpbConfChangeCodec();

  private final WalRecovery log;
  private final long commit;
  private final List<Entry> added = new ArrayList<>();
  private final List<Entry> committed;
  private boolean removed;

  private LoneMember(WalRecovery log, long commit) {
    this.log = log;
    this.commit = commit;
    this.committed = log.entries().stream().filter(entry -> entry.index() <= commit).toList();
  }

  /// Works out the entries, but writes nothing.
  ///
  /// @param stored the members as of `storedIndex`, the last index whose effects the store holds
  /// @param peerUrls of this member, should the others have no record of it
  static LoneMember plan(
      WalRecovery log, List<Member> stored, long storedIndex, List<String> peerUrls) {
    // A commit index alone is not synced, so the store may know a higher one.
    LoneMember lone = new LoneMember(log, Math.max(log.hardState().commit(), storedIndex));
    lone.addEntries(stored, storedIndex, peerUrls);
    return lone;
  }

  /// Whether a committed entry that the store has not applied removes this member.
  boolean wasRemoved() {
    return removed;
  }

  boolean changesMembers() {
    return !added.isEmpty();
  }

  private void addEntries(List<Member> stored, long storedIndex, List<String> peerUrls) {
    NavigableMap<Long, Member> members = new TreeMap<>(Long::compareUnsigned);
    stored.forEach(member -> members.put(member.id(), member));
    for (Entry entry : committed) {
      if (entry.index() > storedIndex && entry.type() != EntryType.NORMAL) {
        follow(CODEC.decode(entry), members);
      }
    }
    long self = log.metadata().nodeId();
    Member own = members.remove(self);
    // First of all: there has to be a voter at every moment.
    if (own == null) {
      Member unknown = new Member(self, "", peerUrls, List.of(), false);
      add(ConfChange.Kind.ADD_NODE, self, new MemberJson.Context(unknown, false));
    } else if (own.learner()) {
      add(ConfChange.Kind.ADD_NODE, self, new MemberJson.Context(own, true));
    }
    members.keySet().forEach(other -> add(ConfChange.Kind.REMOVE_NODE, other, null));
  }

  private void follow(ConfChange change, NavigableMap<Long, Member> members) {
    for (ConfChange.Single step : change.changes()) {
      long id = step.nodeId();
      switch (step.kind()) {
        case ADD_NODE, ADD_LEARNER_NODE ->
            members.put(
                id,
                new Member(
                    id, "", List.of(), List.of(), step.kind() == ConfChange.Kind.ADD_LEARNER_NODE));
        case REMOVE_NODE -> {
          // The last voter is never removed (CLUS-70).
          if (members.values().stream().anyMatch(other -> other.id() != id && !other.learner())) {
            removed |= members.remove(id) != null && id == log.metadata().nodeId();
          }
        }
        case UPDATE_NODE -> {}
      }
    }
  }

  private void add(ConfChange.Kind kind, long id, MemberJson.@Nullable Context context) {
    Bytes text = context == null ? Bytes.EMPTY : Bytes.wrap(MemberJson.encodeContext(context));
    added.add(
        new Entry(
            log.hardState().term(),
            commit + 1 + added.size(),
            EntryType.CONF_CHANGE,
            CODEC.encode(ConfChange.single(kind, id, 0, text))));
  }

  /// Writes the entries and makes them durable.
  ///
  /// @return the log as it is afterwards
  WalRecovery write() {
    HardState before = log.hardState();
    HardState state = new HardState(before.term(), before.vote(), commit + added.size());
    if (!added.isEmpty()) {
      log.wal().append(null, added, state);
      log.wal().sync();
    }
    LOG.atWarn()
        .addKeyValue("cluster-id", MemberIds.hex(log.metadata().clusterId()))
        .addKeyValue("local-member-id", MemberIds.hex(log.metadata().nodeId()))
        .addKeyValue("wal-commit-index", before.commit())
        .addKeyValue("commit-index", state.commit())
        .addKeyValue("number-of-discarded-entries", log.entries().size() - committed.size())
        .log("forcing restart member");
    List<Entry> entries = new ArrayList<>(committed);
    entries.addAll(added);
    return new WalRecovery(
        log.wal(),
        log.metadata(),
        log.snapshot(),
        state,
        List.copyOf(entries),
        log.emptiedThrough(),
        log.compactedIndex(),
        log.repaired());
  }
}
