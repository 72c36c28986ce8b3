package dev.etcdj.server.member;

import dev.etcdj.core.membership.MemberReplacedException;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.files.FileErrors;
import dev.etcdj.raft.check.LostEntries;
import dev.etcdj.server.cluster.corruption.MemberCorruptException;
import dev.etcdj.server.cluster.corruption.ReplicaDiffersException;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.membership.MemberRemovedException;
import dev.etcdj.server.observability.logging.ExitLog;
import dev.etcdj.server.observability.logging.Markers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/// Says why a member ends by itself, in words for its operator.
final class FailureLog {
  private static final Logger LOG = LoggerFactory.getLogger(FailureLog.class);

  private FailureLog() {}

  static void write(MemberEnd end) {
    switch (end) {
      case MemberEnd.Failed(Throwable cause) -> write(cause);
      case MemberEnd.Restart(String reason) ->
          LOG.atWarn().addKeyValue("reason", reason).log("auto-join: the member stops");
    }
  }

  private static void write(Throwable cause) {
    if (cause instanceof MemberRemovedException) {
      ExitLog.atWarn(LOG).addKeyValue("error", cause.getMessage()).log("server error");
      LOG.warn(
          "this member cannot run on its data directory again; keep the directory until you know"
              + " that the cluster has all data, and add the member again with a new one. If a"
              + " recovery of another member has removed it by mistake, stop that member and run"
              + " `etcdutl-j unfence` here");
      return;
    }
    if (cause instanceof MemberCorruptException) {
      ExitLog.atWarn(LOG).addKeyValue("error", cause.getMessage()).log("server error");
      return;
    }
    LoggingEventBuilder line = LOG.atError().addMarker(Markers.FATAL);
    // A disk's failure is told by its words; a stack trace is for faults of this program.
    line =
        switch (cause) {
          case StorageException failed ->
              line.addKeyValue("error", FileErrors.describe(failed) + MemberLog.remedy(failed));
          case MemberReplacedException replaced -> line.addKeyValue("error", replaced.getMessage());
          case ReplicaDiffersException differs -> line.addKeyValue("error", differs.getMessage());
          case LostEntries lost ->
              line.addKeyValue("error", lost.getMessage() + "; " + MemberLog.REPAIR_MEMBER);
          default -> line.setCause(cause);
        };
    line.log("the member has failed and stops");
  }
}
