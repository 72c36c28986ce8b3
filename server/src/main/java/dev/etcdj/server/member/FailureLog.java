package dev.etcdj.server.member;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.check.LostEntries;
import dev.etcdj.server.cluster.corruption.MemberCorruptException;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.member.logging.ExitLog;
import dev.etcdj.server.member.logging.Markers;
import dev.etcdj.server.membership.MemberRemovedException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/// Says why a member ends by itself, in words for its operator.
final class FailureLog {
  private static final Logger LOG = LoggerFactory.getLogger(FailureLog.class);

  private FailureLog() {}

  static void write(Throwable cause) {
    if (cause instanceof MemberRemovedException) {
      ExitLog.atWarn(LOG).addKeyValue("error", cause.getMessage()).log("server error");
      LOG.warn("data-dir used by this member must be removed");
      return;
    }
    if (cause instanceof RestartRequiredException) {
      LOG.atWarn().addKeyValue("reason", cause.getMessage()).log("auto-join: the member stops");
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
              line.addKeyValue("error", failed.getMessage() + MemberLog.remedy(failed));
          case LostEntries lost ->
              line.addKeyValue("error", lost.getMessage() + "; " + MemberLog.REPAIR_MEMBER);
          default -> line.setCause(cause);
        };
    line.log("the member has failed and stops");
  }
}
