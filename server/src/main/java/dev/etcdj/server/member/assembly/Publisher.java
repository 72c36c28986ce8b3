package dev.etcdj.server.member.assembly;

import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.membershippb.Attributes;
import dev.etcdj.proto.membershippb.ClusterMemberAttrSetRequest;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tells the cluster this member's name and client URLs, again and again until it has been applied
/// (RAFT-160). Only then may clients come.
final class Publisher {
  private static final Logger LOG = LoggerFactory.getLogger(Publisher.class);
  private static final long PAUSE_NANOS = 200_000_000L;

  private final ServerConfig config;
  private final long self;
  private final Proposer proposer;
  private final Timers timers;
  private final Runnable published;

  /// Only the latest attempt is repeated when it fails.
  private final AtomicLong attempts = new AtomicLong();

  private final AtomicBoolean done = new AtomicBoolean();

  /// @param published runs once, on the apply loop; must not block
  Publisher(ServerConfig config, long self, Proposer proposer, Timers timers, Runnable published) {
    this.config = config;
    this.self = self;
    this.proposer = proposer;
    this.timers = timers;
    this.published = published;
  }

  /// Does nothing once the member is published. Call it again after a snapshot is installed: if
  /// that holds the entry, the proposal gets no result before its timeout. The request is
  /// repeatable.
  void publish() {
    if (done.get()) {
      return;
    }
    long attempt = attempts.incrementAndGet();
    var request =
        ClusterMemberAttrSetRequest.newBuilder()
            .setMemberID(self)
            .setMemberAttributes(
                Attributes.newBuilder()
                    .setName(config.identity().name())
                    .addAllClientUrls(Urls.texts(config.identity().clientUrls())))
            .build();
    var _ =
        proposer.propose(
            InternalRaftRequest.CLUSTER_MEMBER_ATTR_SET_FIELD_NUMBER,
            request,
            result -> outcome(attempt, result));
  }

  private void outcome(long attempt, ApplyResult result) {
    if (done.get() || (attempt != attempts.get() && result instanceof ApplyResult.Refused)) {
      return;
    }
    if (result instanceof ApplyResult.Refused(var error)) {
      if (proposer.isStopped()) {
        // The member is about to exit, and logs the true cause.
        return;
      }
      LOG.atWarn()
          .addKeyValue("local-member-id", MemberIds.hex(self))
          .addKeyValue("error", error.text())
          .log("failed to publish local member to cluster through raft");
      var _ = timers.after(PAUSE_NANOS, this::publish);
      return;
    }
    done.set(true);
    LOG.atInfo()
        .addKeyValue("local-member-id", MemberIds.hex(self))
        .addKeyValue("local-member-attributes", config.identity().name())
        .log("published local member to cluster through raft");
    published.run();
  }
}
