package dev.etcdj.server.cluster.corruption;

import dev.etcdj.core.consensus.read.LinearizableReads;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.mvcc.HashResult;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.proto.status.EtcdException;
import java.util.Comparator;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Compares the leader's store with those of the others as they are now (MAINT-65, MAINT-66). One
/// thread at a time.
final class PeriodicCheck {
  private static final Logger LOG = LoggerFactory.getLogger(PeriodicCheck.class);

  private final long self;
  private final Supplier<KvStore> store;
  private final PeerHashes peers;
  private final LinearizableReads reads;
  private final ReplicaAlarm alarm;

  PeriodicCheck(
      long self,
      Supplier<KvStore> store,
      PeerHashes peers,
      LinearizableReads reads,
      ReplicaAlarm alarm) {
    this.self = self;
    this.store = store;
    this.peers = peers;
    this.reads = reads;
    this.alarm = alarm;
  }

  /// One round. Raises one alarm at most: the others may follow from the first finding.
  ///
  /// @throws EtcdException when this member cannot tell what it holds
  void run() {
    HashResult first = store.get().hash(0);
    var answers = peers.at(first.hashRevision());
    awaitApplied();
    HashResult second = store.get().hash(0);
    long found = differsFromItself(first, second) ? self : 0;
    int checked = 0;
    boolean confirmed = false;
    // The voters come first: if they differ too, this member may be the damaged one.
    Comparator<PeerHashes.Answer> votersFirst = Comparator.comparing(one -> one.member().learner());
    for (PeerHashes.Answer answer : answers.stream().sorted(votersFirst).toList()) {
      HashResult peer = answer.hash();
      if (peer != null) {
        checked++;
        long member = answer.member().id();
        if (differs(member, peer, first, second) && found == 0) {
          found = member;
        }
        confirmed |= !answer.member().learner() && peer.hash() == first.hash();
      }
    }
    if (found != 0) {
      alarm.accuse(found, confirmed);
    }
    LOG.atInfo()
        .addKeyValue("number-of-peers-checked", checked)
        .log("finished peer corruption check");
  }

  /// A leader that another has followed meanwhile must not judge by what it held before.
  private void awaitApplied() {
    try {
      reads.ready().join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof EtcdException why) {
        throw why;
      }
      throw e;
    }
  }

  private static boolean differsFromItself(HashResult first, HashResult second) {
    boolean differs =
        first.hash() != second.hash()
            && first.hashRevision() == second.hashRevision()
            && first.compactRevision() == second.compactRevision();
    if (differs) {
      LOG.atWarn()
          .addKeyValue("revision", first.hashRevision())
          .addKeyValue("compact-revision", first.compactRevision())
          .addKeyValue("hash-1", Integer.toUnsignedLong(first.hash()))
          .addKeyValue("hash-2", Integer.toUnsignedLong(second.hash()))
          .log("found hash mismatch");
    }
    return differs;
  }

  private static boolean differs(
      long member, HashResult peer, HashResult first, HashResult second) {
    String what = null;
    if (peer.currentRevision() > second.currentRevision()) {
      what = "revision from follower must be less than or equal to leader's";
    } else if (peer.compactRevision() > second.compactRevision()) {
      what = "compact revision from follower must be less than or equal to leader's";
    } else if (peer.compactRevision() == first.compactRevision() && peer.hash() != first.hash()) {
      what = "same compact revision then hashes must match";
    }
    if (what != null) {
      LOG.atWarn()
          .addKeyValue("leader-revision", second.currentRevision())
          .addKeyValue("leader-compact-revision", second.compactRevision())
          .addKeyValue("leader-hash", Integer.toUnsignedLong(first.hash()))
          .addKeyValue("follower-revision", peer.currentRevision())
          .addKeyValue("follower-compact-revision", peer.compactRevision())
          .addKeyValue("follower-hash", Integer.toUnsignedLong(peer.hash()))
          .addKeyValue("follower-peer-id", MemberIds.hex(member))
          .log(what);
    }
    return what != null;
  }
}
