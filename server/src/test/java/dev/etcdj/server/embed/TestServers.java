package dev.etcdj.server.embed;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.member.RunningMember;
import dev.etcdj.server.member.RunningMember.StorageOpener;
import java.util.function.LongSupplier;

/// Starts members whose clock and storage a test supplies.
public final class TestServers {
  private TestServers() {}

  public static EtcdServer start(ServerConfig config, LongSupplier nanoClock, StorageOpener storage)
      throws StartException {
    return new EtcdServer(config, RunningMember.start(config, nanoClock, storage), () -> {});
  }
}
