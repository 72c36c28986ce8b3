package dev.etcdj.conformance;

import dev.etcdj.server.config.flags.ConfigLoader;
import dev.etcdj.server.embed.EtcdServer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A member of ours inside this JVM, so that a fresh one costs little and runs warm code.
/// `-DfastPath=false` sends every call through grpc-java's server.
final class OwnServer extends Target {
  private final EtcdServer server;

  private OwnServer(EtcdServer server, Path folder, Seat seat, Listener listener) {
    super("etcd-j", folder, seat, listener);
    this.server = server;
  }

  static OwnServer start(Listener listener) throws Exception {
    return start(listener, Seat.alone());
  }

  static OwnServer start(Listener listener, Seat seat, String... furtherFlags) throws Exception {
    Path folder = newFolder("etcdj");
    List<String> flags = new ArrayList<>(flags(folder, seat, listener));
    // Scripts compare every progress notification with etcd's (docs/divergence.md, WATCH-74).
    flags.add(
        "--feature-gates=WatchProgressAfterReads=false,GRPCFastPath="
            + System.getProperty("fastPath", "true"));
    flags.addAll(List.of(furtherFlags));
    if (!(new ConfigLoader(Map.of(), "").load(flags.toArray(String[]::new))
        instanceof ConfigLoader.Request.Run run)) {
      throw new IllegalStateException("these flags do not run a member");
    }
    return new OwnServer(EtcdServer.start(run.config()), folder, seat, listener);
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
