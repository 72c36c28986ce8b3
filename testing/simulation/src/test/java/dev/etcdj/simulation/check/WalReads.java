package dev.etcdj.simulation.check;

import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.message.Message;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.simulation.world.Member;
import dev.etcdj.simulation.world.Stats;
import java.util.List;

/// What a member reads from its WAL is what the cluster has committed.
record WalReads(Truth truth, Stats stats) {
  private static final String SAME = "an entry from the WAL is the committed one";

  /// Reads all applied entries that the member would send to a follower.
  void started(Member member) {
    MemberLog log = member.storage().log();
    stats.backlogStarts += member.startedWithBacklog() ? 1 : 0;
    List<Entry> entries =
        log.wal().reader().read(log.compactedIndex() + 1, log.applied() + 1, Long.MAX_VALUE);
    Broken.unless(
        entries.size() == log.applied() - log.compactedIndex(),
        SAME,
        () -> "member " + member.number() + " lacks entries after " + log.compactedIndex());
    entries.forEach(entry -> require(member, entry));
  }

  void sent(Member member, Message message) {
    if (message instanceof Message.Append append) {
      for (Entry entry : append.entries()) {
        if (entry.index() <= append.commit()) {
          require(member, entry);
        }
      }
    }
  }

  /// The thread `wal-read` has served a request.
  void read(Member member) {
    stats.walReads++;
    stats.readsAfterRelease += member.storage().log().wal().reader().firstIndex() > 1 ? 1 : 0;
    stats.failedReads += member.disk().hasFailedARead() ? 1 : 0;
  }

  private void require(Member member, Entry entry) {
    Broken.unless(
        !truth.contradicts(entry), SAME, () -> "member " + member.number() + " has " + entry);
  }
}
