package dev.etcdj.server.cluster.corruption;

import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.mvcc.HashResult;
import dev.etcdj.mvcc.KvStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Compares the hashes that members made while they compacted (MAINT-70..73): all compact at the
/// same revisions, so these can be compared although members are at different ones now, and nobody
/// walks his store for it. One thread at a time.
final class CompactionHashCheck {
  private static final Logger LOG = LoggerFactory.getLogger(CompactionHashCheck.class);

  /// Stands for the whole cluster, when it cannot be told who is wrong.
  private static final long NOBODY = 0;

  private final long self;
  private final Supplier<KvStore> store;
  private final PeerHashes peers;
  private final ReplicaAlarm alarm;

  /// All members had the same up to here.
  private long checkedRevision;

  CompactionHashCheck(long self, Supplier<KvStore> store, PeerHashes peers, ReplicaAlarm alarm) {
    this.self = self;
    this.store = store;
    this.peers = peers;
    this.alarm = alarm;
  }

  /// One round, from the newest compaction back to the first about which everybody has answered.
  void run() {
    LOG.atInfo()
        .addKeyValue("local-member-id", MemberIds.hex(self))
        .log("starting compact hash check");
    int checked = 0;
    for (HashResult own : store.get().compactionHashes().reversed()) {
      if (own.hashRevision() <= checkedRevision) {
        break;
      }
      checked++;
      if (isDecided(own, peers.at(own.hashRevision()))) {
        break;
      }
    }
    LOG.atInfo()
        .addKeyValue("number-of-hashes-checked", checked)
        .log("finished compaction hash check");
  }

  /// @return false when too few have answered to say anything
  private boolean isDecided(HashResult own, List<PeerHashes.Answer> answers) {
    Map<Integer, List<Long>> membersByHash = new TreeMap<>();
    membersByHash.computeIfAbsent(own.hash(), _ -> new ArrayList<>()).add(self);
    int compared = 0;
    for (PeerHashes.Answer answer : answers) {
      HashResult other = answer.hash();
      if (other != null && other.compactRevision() == own.compactRevision()) {
        compared++;
        membersByHash
            .computeIfAbsent(other.hash(), _ -> new ArrayList<>())
            .add(answer.member().id());
      } else {
        skipped(own, answer);
      }
    }
    if (membersByHash.size() > 1) {
      accuse(own, membersByHash);
      return true;
    }
    if (compared == answers.size()) {
      checkedRevision = own.hashRevision();
      LOG.atInfo()
          .addKeyValue("number-of-peers-checked", compared)
          .addKeyValue("revision", own.hashRevision())
          .addKeyValue("compactRevision", own.compactRevision())
          .log("successfully checked hash on whole cluster");
      return true;
    }
    return false;
  }

  private static void skipped(HashResult own, PeerHashes.Answer answer) {
    HashResult other = answer.hash();
    LOG.atWarn()
        .addKeyValue("peer-id", MemberIds.hex(answer.member().id()))
        .addKeyValue("revision", own.hashRevision())
        .addKeyValue(
            "reason",
            other == null
                ? answer.error()
                : "it has compacted from revision %d, this member from %d"
                    .formatted(other.compactRevision(), own.compactRevision()))
        .log("Skipped peer's hash");
  }

  /// Those outside the majority are wrong. Without a majority anybody may be.
  private void accuse(HashResult own, Map<Integer, List<Long>> membersByHash) {
    Map<Long, Long> hashes = new HashMap<>();
    membersByHash.forEach((hash, ids) -> ids.forEach(id -> hashes.put(id, (long) hash)));
    EffectVote vote = new EffectVote(peers.members(), hashes);
    boolean majority = vote.isDecided();
    if (!majority) {
      alarm.accuse(NOBODY, false);
    }
    membersByHash.forEach(
        (hash, ids) -> {
          if (!vote.suspects().containsAll(ids)) {
            return;
          }
          LOG.atError()
              .addKeyValue("leader-id", MemberIds.hex(self))
              .addKeyValue("leader-revision", own.hashRevision())
              .addKeyValue("leader-compact-revision", own.compactRevision())
              .addKeyValue("leader-hash", Integer.toUnsignedLong(own.hash()))
              .addKeyValue("peer-hash", Integer.toUnsignedLong(hash))
              .addKeyValue("peer-ids", ids.stream().map(MemberIds::hex).toList())
              .addKeyValue("quorum-exist", majority)
              .log("Detected compaction hash mismatch");
          if (majority) {
            ids.forEach(id -> alarm.accuse(id, vote.isConfirmed()));
          }
        });
  }
}
