package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.raft.trace.TraceSink;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs Raft's events under the logger name `raft`, which log tools expect.
public final class RaftTraceLog implements TraceSink {
  private static final Logger LOG = LoggerFactory.getLogger("raft");

  @Override
  public void event(long node, long term, String event) {
    LOG.info(event);
  }
}
