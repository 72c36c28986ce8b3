package dev.etcdj.conformance;

import dev.etcdj.server.config.flags.ConfigLoader;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.MemberSpec;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A member of ours inside this JVM, so that a fresh one costs little and runs warm code.
/// `-DfastPath=false` sends every call through grpc-java's server.
final class OwnServer extends Target {
  private final EtcdServer server;

  private OwnServer(EtcdServer server, MemberSpec spec, Listener listener) {
    super("etcd-j", spec, listener);
    this.server = server;
  }

  static OwnServer start(Listener listener) throws Exception {
    return start(listener, newSpec(listener, List.of()));
  }

  static OwnServer start(Listener listener, MemberSpec spec) throws Exception {
    // Scripts compare every progress notification with etcd's (differences.md, WATCH-74).
    spec.set(
        "--feature-gates=WatchProgressAfterReads=false,GRPCFastPath="
            + System.getProperty("fastPath", "true"));
    if (!(new ConfigLoader(Map.of(), "").load(spec.flags().toArray(String[]::new))
        instanceof ConfigLoader.Request.Run run)) {
      throw new IllegalStateException("these flags do not run a member");
    }
    return new OwnServer(EtcdServer.start(run.config()), spec, listener);
  }

  @Override
  void stop() {
    server.close();
    @Nullable Throwable why = server.failure().getNow(null);
    if (why != null) {
      throw new AssertionError("the member has stopped by itself", why);
    }
  }
}
