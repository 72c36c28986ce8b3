package dev.etcdj.server.autojoin;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.RunningCluster;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.joinfiles.OperatorRequest;
import org.jspecify.annotations.Nullable;

/// How a member with `--auto-join` opens its storage.
///
/// @param config the settings for the storage and the core
/// @param cluster the IDs for a new WAL; null if the member has data
public record StartPlan(ServerConfig config, @Nullable InitialCluster cluster) {
  /// Answers the storage's questions from this plan, so that only a refetch asks `peers`.
  public MemberStorage.Joining joining(MemberStorage.Joining peers) {
    return new MemberStorage.Joining() {
      @Override
      public InitialCluster join(ServerConfig settings) throws StartException {
        if (cluster == null) {
          throw new StartException(
              "%s holds a store but no WAL: run `%s`, which keeps the store, and start the member again"
                  .formatted(
                      settings.storage().dataDir(),
                      OperatorRequest.SET_ASIDE.command(settings.storage().dataDir().toString())));
        }
        return cluster;
      }

      @Override
      public InitialCluster listed(ServerConfig settings) throws StartException {
        return peers.listed(settings);
      }

      @Override
      public void requireNew(InitialCluster founded) {
        // Its IDs are random, so no peer can know them.
      }

      @Override
      public RunningCluster running() {
        return peers.running();
      }

      @Override
      public MemberStorage.Revisions revisions() {
        return peers.revisions();
      }
    };
  }
}
