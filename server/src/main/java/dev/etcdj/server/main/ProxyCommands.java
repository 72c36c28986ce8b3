package dev.etcdj.server.main;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.flags.GatewayFlags;
import dev.etcdj.server.observability.logging.ProcessLog;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.tcpproxy.ProxyTarget;
import dev.etcdj.server.transport.tcpproxy.TcpProxy;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The subcommands `gateway` and `grpc-proxy`. The TCP gateway has no state, so a signal kills it
/// at once, as it kills etcd's.
final class ProxyCommands {
  private static final Logger LOG = LoggerFactory.getLogger(ProxyCommands.class);

  private static final String GRPC_PROXY =
      """
      etcd-j has no gRPC proxy. etcd's own works in front of etcd-j members:

        etcd grpc-proxy start --endpoints=HOST:PORT,HOST:PORT --listen-addr=HOST:PORT

      To forward TCP connections only, use "etcd-j gateway start".
      """;

  /// File descriptors that are kept for the JVM, name lookups and retries.
  private static final long RESERVED_DESCRIPTORS = 100;

  private static final int MIN_CONNECTIONS = 16;
  private static final int MAX_LOOPS = 4;

  private ProxyCommands() {}

  /// Runs the subcommand that `arguments` name.
  ///
  /// @return the exit status; empty if they name none
  static OptionalInt run(List<String> arguments) {
    return switch (arguments.isEmpty() ? "" : arguments.getFirst()) {
      case "gateway" -> OptionalInt.of(gateway(arguments));
      case "grpc-proxy" -> {
        System.err.print(GRPC_PROXY);
        yield OptionalInt.of(1);
      }
      default -> OptionalInt.empty();
    };
  }

  private static int gateway(List<String> arguments) {
    if (arguments.size() == 1 || arguments.contains("--help") || arguments.contains("-h")) {
      System.out.print(GatewayFlags.USAGE);
      return 0;
    }
    try {
      GatewayFlags flags =
          GatewayFlags.parse(GatewayFlags.withoutStart(arguments.subList(1, arguments.size())));
      ProcessLog.useDefaultsIfUnset();
      LOG.atInfo().addKeyValue("args", arguments).log("Running: ");
      serve(flags);
    } catch (ConfigException e) {
      System.err.print("Error: " + e.getMessage() + "\n" + GatewayFlags.USAGE);
    } catch (IOException e) {
      System.err.println(e.getMessage());
    }
    return 1;
  }

  /// Returns only if an event loop has failed.
  private static void serve(GatewayFlags flags) throws IOException {
    GatewayAddresses addresses = GatewayAddresses.of(flags);
    int threads = Math.min(MAX_LOOPS, Runtime.getRuntime().availableProcessors());
    try (EventLoops loops = new EventLoops("gateway", threads);
        TcpProxy proxy =
            new TcpProxy(
                loops,
                addresses.listen(),
                addresses.targets(),
                flags.retryNanos(),
                maxConnections())) {
      CompletableFuture<Throwable> failure = new CompletableFuture<>();
      loops.whenLost(failure::complete);
      LOG.atInfo()
          .addKeyValue("address", proxy.address().getHostString() + ":" + proxy.address().getPort())
          .addKeyValue("endpoints", addresses.targets().stream().map(ProxyTarget::address).toList())
          .log("ready to proxy client requests");
      String initDaemon = System.getenv("NOTIFY_SOCKET");
      if (initDaemon != null) {
        InitDaemon.notifyReady(initDaemon);
      }
      LOG.atError().setCause(failure.join()).log("the TCP gateway failed");
    }
  }

  /// Each client takes two file descriptors.
  private static int maxConnections() {
    if (!(ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean os)) {
      return Integer.MAX_VALUE;
    }
    long free = os.getMaxFileDescriptorCount() - os.getOpenFileDescriptorCount();
    return Math.clamp((free - RESERVED_DESCRIPTORS) / 2, MIN_CONNECTIONS, Integer.MAX_VALUE);
  }
}
