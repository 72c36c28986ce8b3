package dev.etcdj.conformance;

import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.testkit.MemberSpec;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A running member, and a connection to it. Its data lie in a RAM file system where
/// there is one.
abstract class Target implements AutoCloseable {
  private static final Path RAM = Path.of("/dev/shm");
  private static final int MAX_MESSAGE = Integer.MAX_VALUE;
  private static final int FOREVER_DAYS = 365;

  /// One thread for all connections: the more are busy, the more answers each wake-up finds.
  private static final EventLoops LOOPS = new EventLoops("conformance", 1);

  /// Common name in the certificate of who has none of his own: no user is called so.
  private static final String STRANGER = "stranger";

  private final String name;
  private final MemberSpec spec;
  private final Listener listener;

  /// By the common name in the client's certificate.
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();

  /// Opened on the loop, and closed by the test's thread.
  private volatile @Nullable ArrivalConnection arrivals;

  Target(String name, MemberSpec spec, Listener listener) {
    this.name = name;
    this.spec = spec;
    this.listener = listener;
  }

  private ManagedChannel connect(String commonName) {
    InetSocketAddress address = new InetSocketAddress("127.0.0.1", clientPort());
    NettyChannelBuilder channel =
        NettyChannelBuilder.forAddress(address)
            .eventLoopGroup(LOOPS.group())
            .channelType(LOOPS.socketType(address))
            .executor(loop())
            .disableRetry()
            .idleTimeout(FOREVER_DAYS, TimeUnit.DAYS)
            .maxInboundMessageSize(MAX_MESSAGE)
            .maxInboundMetadataSize(1 << 20);
    return listener.encrypted()
        ? channel.sslContext(Certificates.client(commonName)).build()
        : channel.usePlaintext().build();
  }

  String name() {
    return name;
  }

  MemberSpec spec() {
    return spec;
  }

  /// For HTTP, which programs do not speak.
  int clientPort() {
    return spec.clientPort();
  }

  /// Its answers arrive on [#loop()].
  ManagedChannel channel() {
    return channel(STRANGER);
  }

  /// The connection of a client whose certificate has this common name.
  ManagedChannel channel(String commonName) {
    return channels.computeIfAbsent(listener.encrypted() ? commonName : "", this::connect);
  }

  /// The connection for calls that have an [Arrival]. On [#loop()].
  ArrivalConnection arrivals() {
    if (arrivals == null) {
      InetSocketAddress address = new InetSocketAddress("127.0.0.1", clientPort());
      arrivals =
          new ArrivalConnection(
              new Bootstrap()
                  .group(loop())
                  .channel(LOOPS.socketType(address))
                  .remoteAddress(address),
              listener.encrypted() ? Certificates.client(STRANGER) : null);
    }
    return arrivals;
  }

  /// Where programs are played.
  static EventLoop loop() {
    return LOOPS.group().next();
  }

  /// The flags that both servers understand, with a new folder for the data and certificates.
  ///
  /// @param others members of the cluster that it joins; none when it begins one
  static MemberSpec newSpec(Listener listener, List<MemberSpec> others)
      throws IOException, GeneralSecurityException {
    Path folder =
        Files.isWritable(RAM)
            ? Files.createTempDirectory(RAM, "conformance-")
            : Files.createTempDirectory("conformance-");
    Certificates.write(folder);
    MemberSpec spec =
        new MemberSpec(others.isEmpty() ? "m" : "m" + others.size(), folder.resolve("data"))
            .clientScheme(listener.scheme())
            .set("--bcrypt-cost=4", "--log-level=error");
    listener.flags(folder).forEach(spec::set);
    return others.isEmpty()
        ? spec
        : spec.joinCluster(Stream.concat(others.stream(), Stream.of(spec)).toList());
  }

  abstract void stop() throws Exception;

  /// The end of its log, where that is a file which goes with the server.
  String lastWords() throws IOException {
    return "";
  }

  @Override
  public final void close() throws Exception {
    if (arrivals != null) {
      arrivals.close();
    }
    channels.values().forEach(ManagedChannel::shutdownNow);
    for (ManagedChannel channel : channels.values()) {
      if (!channel.awaitTermination(5, TimeUnit.SECONDS)) {
        System.err.println("the connection to " + name + " does not close");
      }
    }
    stop();
    try (Stream<Path> files = Files.walk(spec.dataDir().getParent())) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    }
  }
}
