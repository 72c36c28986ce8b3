package dev.etcdj.server.member;

import dev.etcdj.server.autojoin.AutoJoinHost;
import dev.etcdj.server.autojoin.EmptyMember;
import dev.etcdj.server.autojoin.StartPlan;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.member.RunningMember.StorageOpener;
import java.security.SecureRandom;
import java.time.InstantSource;

/// The part of auto-join that runs before the storage opens: it decides whether the member joins,
/// forms or restores a cluster. [AutoJoinWiring] continues from there.
final class AutoJoinDecision {
  final AutoJoinHost host;
  private final ServerConfig config;
  private boolean emptyLog;

  AutoJoinDecision(ServerConfig config) {
    this.config = config;
    this.host = new AutoJoinHost(config);
  }

  /// Blocks for as long as an empty member has to wait.
  ///
  /// @return opens the storage with `storage`, as auto-join has decided
  StorageOpener await(StorageOpener storage) throws StartException {
    StartPlan plan = host.awaitPlan(this::emptyMember);
    return (_, options, logBytes, peers) -> {
      MemberStorage opened = storage.open(plan.config(), options, logBytes, plan.joining(peers));
      emptyLog = opened.log().memory().lastIndex() == 0;
      return opened;
    };
  }

  private EmptyMember emptyMember() throws StartException {
    Certificates certificates = Certificates.load(config, InstantSource.system());
    return new EmptyMember(
        config,
        new EmptyMember.Network(
            certificates.peers(),
            certificates.clients(),
            loops -> PeerNetwork.dialer(config, loops, certificates),
            certificates::close),
        RunningMember.SYSTEM_CLOCK,
        new SecureRandom()::nextLong);
  }

  /// Whether the log had no entry and no snapshot when the storage opened.
  boolean emptyLog() {
    return emptyLog;
  }
}
