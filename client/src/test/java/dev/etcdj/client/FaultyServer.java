package dev.etcdj.client;

import dev.etcdj.client.eventloop.SharedEventLoops;
import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/// A gRPC server on a loopback socket whose services misbehave as a test wants.
public final class FaultyServer implements AutoCloseable {
  private final Server server;
  private final int port;

  private FaultyServer(Server server) {
    this.server = server;
    this.port = server.getPort();
  }

  /// Serves on `port`; 0: any.
  public static FaultyServer start(int port, BindableService... services) {
    return start(port, 4 << 20, services);
  }

  /// The same for requests of up to `requestBytes`.
  public static FaultyServer start(int port, int requestBytes, BindableService... services) {
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
            .maxInboundMessageSize(requestBytes);
    for (BindableService service : services) {
      builder.addService(service);
    }
    try {
      return new FaultyServer(builder.build().start());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Serves on a Unix domain socket.
  public static FaultyServer start(Path file, BindableService service) {
    try {
      return new FaultyServer(
          NettyServerBuilder.forAddress(UnixDomainSocketAddress.of(file))
              .channelType(NioServerDomainSocketChannel.class)
              .bossEventLoopGroup(SharedEventLoops.shared())
              .workerEventLoopGroup(SharedEventLoops.shared())
              .withChildOption(ChannelOption.SO_KEEPALIVE, null)
              .addService(service)
              .build()
              .start());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public int port() {
    return port;
  }

  public String endpoint() {
    return "127.0.0.1:" + port();
  }

  /// Takes no more calls, and finishes those it has.
  public void drain() {
    server.shutdown();
  }

  /// Cuts every connection.
  @Override
  public void close() {
    server.shutdownNow();
    try {
      server.awaitTermination(10, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
