package dev.etcdj.simulation.mutant;

import static dev.etcdj.simulation.mutant.Mutants.SERVER;

import dev.etcdj.simulation.disaster.Rule;
import java.util.List;

/// At least one fault for each [Rule] of recovery.
final class DisasterMutants {
  private static final String UPLOADER = SERVER + "backup/upload/BackupUploader.java";

  static final List<Mutant> ALL =
      List.of(
          Mutant.ofRule(
              Rule.DELETES,
              "disaster: a waiting founder clears its data directory without looking",
              SERVER + "autojoin/AutoJoinStart.java",
              "after(RESTORE_RETRY_NANOS, this::beginRound);",
              "after(RESTORE_RETRY_NANOS, () -> { files.clear(); beginRound(); });",
              SERVER + "durable/joinfiles/AutoJoinFiles.java",
              "public boolean isJoining() {",
              "public void clear() throws IOException { Folders.delete(files, member); }"
                  + "public boolean isJoining() {"),
          Mutant.ofRule(
              Rule.HEALTH,
              "disaster: nobody checks the objects after their upload",
              UPLOADER,
              "monitor.run(snapshot, head);",
              ""),
          Mutant.ofRule(
              Rule.RESTORES,
              "disaster: a restore by time ignores that the clock has jumped",
              SERVER + "backup/upload/NextObject.java",
              "hasJumped(last, first)",
              "false && hasJumped(last, first)"),
          Mutant.ofRule(
              Rule.REVISIONS,
              "disaster: a recovered quorum keeps its revision",
              SERVER + "durable/QuorumRecovery.java",
              "RestoredDataDir.bumpTo(",
              "var _ = List.of("),
          Mutant.ofRule(
              Rule.ADVICE,
              "disaster: recover-quorum is advised although members do not respond",
              SERVER + "autojoin/Survey.java",
              "return missing.isEmpty() ? adviseRecovery(",
              "return true ? adviseRecovery("),
          Mutant.ofRule(
              Rule.REVISIONS,
              "disaster: a recovered revision has 16 digits",
              SERVER + "durable/RecoveryRevision.java",
              "highestKnown >= 10 * LIMIT",
              "true"),
          Mutant.ofRule(
              Rule.ADVICE,
              "disaster: members bootstrap beside their backup",
              SERVER + "backup/archive/BackupRevisions.java",
              "highest(backup) > 1",
              "false"),
          Mutant.ofRule(
              Rule.EXITS,
              "disaster: a deliberate restore does not claim its backup",
              SERVER + "backup/upload/BackupOwnership.java",
              "claims().contains(TimelineClaim.restored(head.timelineId()))",
              "false"),
          Mutant.ofRule(
              Rule.EXITS,
              "disaster: the advised claim of a backup has no effect",
              UPLOADER,
              "claimedTimelineId = head.timelineId();",
              ""),
          Mutant.ofRule(
              Rule.STAYS_OUT,
              "disaster: a replaced member forgets its mark",
              SERVER + "durable/Fence.java",
              "write(files, path, raised.join());",
              "var _ = files.deleteDurably(path);"),
          Mutant.ofRule(
              Rule.ONE_CLUSTER,
              "disaster: a replaced member forgets its proof when it is set aside",
              SERVER + "durable/Fence.java",
              "write(files, keptPath(dir), mark);",
              ""),
          Mutant.ofRule(
              Rule.NO_FALSE_FENCE,
              "disaster: a founder replaces a cluster that uploads",
              SERVER + "backup/archive/FoundingRestore.java",
              "requireNoRecentUpload(head, nowMillis);",
              ""),
          Mutant.ofRule(
              Rule.COPY,
              "disaster: a copy claims the original's backup",
              UPLOADER,
              "&& !ownership.isCopy();",
              ";"));

  private DisasterMutants() {}
}
