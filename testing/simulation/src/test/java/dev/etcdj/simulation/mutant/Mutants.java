package dev.etcdj.simulation.mutant;

import java.util.List;

/// One fault of each kind that the simulation has to find.
final class Mutants {
  static final String RAFT = "raft/src/main/java/dev/etcdj/raft/";
  private static final String WAL = "wal/src/main/java/dev/etcdj/wal/";
  static final String MVCC = "mvcc/src/main/java/dev/etcdj/mvcc/";
  static final String CORE = "core/src/main/java/dev/etcdj/core/";
  static final String SERVER = "server/src/main/java/dev/etcdj/server/";

  static final List<Mutant> ALL =
      List.of(
          Mutant.of(
              "acknowledge before fsync",
              CORE + "consensus/raftnode/ReadyPump.java",
              "? WalAppend.Promise.DURABLE",
              "? WalAppend.Promise.ORDERED"),
          Mutant.of(
              "answer before an earlier fsync",
              CORE + "consensus/raftnode/ReadyPump.java",
              "if (!mustSync && appendsAwaitingFsync == 0) {",
              "if (!mustSync) {"),
          Mutant.of(
              "vote before fsync",
              RAFT + "Outbox.java",
              "    whenDurable.add(message);",
              "    (message instanceof Message.VoteResponse && message.to() != message.from()\n"
                  + "        ? now : whenDurable).add(message);"),
          Mutant.of(
              "vote twice in a term",
              RAFT + "Elections.java",
              "vote == request.from() || (vote == 0 && raft.leader() == 0);",
              "raft.leader() == 0;",
              RAFT + "Raft.java",
              "if (vote != 0 && vote != candidate) {",
              "if (candidate == 0) {"),
          Mutant.of(
              "apply twice after a restart",
              CORE + "statemachine/apply/Applier.java",
              "appliedIndex = Meta.consistentIndex(view);",
              "appliedIndex = Math.max(0, Meta.consistentIndex(view) - 1);",
              SERVER + "durable/MemberLog.java",
              "memory, consistentIndex, compacted,",
              "memory, Math.max(mark.index(), consistentIndex - 1), compacted,"),
          Mutant.of(
              "skip an entry after a restart",
              CORE + "statemachine/apply/Applier.java",
              "appliedIndex = Meta.consistentIndex(view);",
              "appliedIndex = Meta.consistentIndex(view) == 0 ? 0 : Meta.consistentIndex(view) + 1;"),
          Mutant.of(
              "consistent_index in another transaction than its data",
              CORE + "statemachine/state/CommandExecutor.java",
              "    writeConsistentIndex(txn.batch(), index, term);\n    txn.commit();\n"
                  + "    return outcome;",
              "    txn.commit();\n    advanceConsistentIndex(index, term);\n"
                  + "    return outcome;"),
          Mutant.of(
              "commit an entry of an earlier term by counting",
              RAFT + "Leadership.java",
              "if (quorum <= log.committed() || !log.matches(quorum, term)) {",
              "if (quorum <= log.committed()) {"),
          Mutant.of(
              "serve a linearizable read without quorum",
              RAFT + "LeaderReads.java",
              "reads.add(request, log.committed(), id);",
              "answerByQuorum(request, log.committed());"),
          Mutant.of(
              "read before applied ≥ read index",
              CORE + "consensus/read/LinearizableReads.java",
              "appliedWaits.await(state.index(), () -> release(answered.reads));",
              "release(answered.reads);"),
          Mutant.of(
              "lose a watch event between history and tail",
              MVCC + "watch/SyncedGroup.java",
              "return next > last ? enter(watcher, next, stream) : null;",
              "return next >= last ? enter(watcher, next, stream) : null;",
              MVCC + "watch/SyncedGroup.java",
              "if (next <= last) {",
              "if (next < last) {"),
          Mutant.of(
              "deliver an event twice on resume",
              MVCC + "watch/SyncedGroup.java",
              "watcher.startRevision == 0 ? last + 1 : watcher.startRevision;",
              "watcher.startRevision == 0 ? last + 1 : watcher.startRevision - 1;"),
          Mutant.of(
              "let a deposed leader expire a lease",
              CORE + "lease/Lessor.java",
              "!= ledTerm)) {\n      ledTerm = 0;\n      demote();\n",
              "!= ledTerm)) {\n      ledTerm = 0;\n",
              CORE + "lease/LeaseExpirer.java",
              "leadership.confirm(this::revokeOverdue, () -> {});",
              "revokeOverdue();"),
          Mutant.of(
              "compaction that removes a version still readable",
              MVCC + "compaction/KeptRows.java",
              "return index.find(key, revision, entry)",
              "return index.find(key, revision + 1, entry)"),
          Mutant.of(
              "release a WAL segment too early",
              WAL + "Wal.java",
              "deleteOldest(Math.min(index, durableSnapshotIndex), retention);",
              "deleteOldest(lastIndex + 1, retention);"),
          Mutant.of(
              "read an entry that was overwritten",
              WAL + "recovery/EntryIndex.java",
              "if (index != lastIndex + 1) {",
              "if (index <= lastIndex) {\n open = null;\n return;\n }\n"
                  + "if (index != lastIndex + 1) {"),
          Mutant.of(
              "propose again what an earlier leader decided",
              CORE + "consensus/propose/Proposal.java",
              "return term != 0 && term < appliedTerm;",
              "return term != 0;",
              CORE + "consensus/propose/Proposal.java",
              "onlyInTerm != 0 && currentTerm != onlyInTerm",
              "onlyInTerm < 0"),
          Mutant.of(
              "keep leading with a store that stands still",
              SERVER + "cluster/leadership/DiskHandOver.java",
              "if (raft.view().isLeader()) {",
              "if (!raft.view().isLeader()) {"),
          Mutant.of(
              "let a learner stand for election",
              RAFT + "Elections.java",
              "return raft.members().isVoter(id) && log.unstableSnapshot() == null;",
              "return log.unstableSnapshot() == null;"),
          Mutant.of(
              "do something else on one member",
              CORE + "statemachine/state/CommandExecutor.java",
              "done = state.kv().compact(revision, batch);",
              "done = state.kv().compact(revision, batch);\n"
                  + "if (state.membership().self() == state.membership().members().getFirst().id())\n"
                  + "  batch.put(dev.etcdj.mvcc.backend.Bucket.CLUSTER, new byte[1], new byte[1]);"),
          Mutant.of(
              "a stream that ends CANCELLED",
              CORE + "pipeline/CallErrors.java",
              "return RpcError.STOPPED.exception();",
              "return new EtcdException(RpcError.Code.CANCELED, \"context canceled\");"),
          Mutant.of(
              "refuse an applied write whose response has no room",
              CORE + "pipeline/UnaryLifecycle.java",
              "(permit().admitResponse(bytes)) {\n      sendResponse();",
              "(permit().admitResponse(bytes)) { sendResponse(); } else if (finish()) {"
                  + "transport.sendError("
                  + "dev.etcdj.core.refusal.RefusalReason.RESPONSE_MEMORY.exception());"),
          Mutant.of(
              "let a removed member stay",
              CORE + "statemachine/state/CommandExecutor.java",
              "    state.membership().confChangeApplied(done.applied().effective());\n",
              ""));

  private Mutants() {}
}
