package dev.etcdj.client;

import dev.etcdj.client.eventloop.SharedEventLoops;
import dev.etcdj.testkit.FreePorts;
import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.ServerCredentials;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// A gRPC server on a loopback socket whose services misbehave as a test wants.
public final class FaultyServer implements AutoCloseable {
  private final Server server;
  private final int port;
  private boolean closed;

  private FaultyServer(Server server) {
    this.server = server;
    this.port = server.getPort();
  }

  /// Serves on `port`; 0: a free one that the system does not give to other sockets.
  public static FaultyServer start(int port, BindableService... services) {
    return start(port, 4 << 20, services);
  }

  /// The same for requests of up to `requestBytes`.
  public static FaultyServer start(int port, int requestBytes, BindableService... services) {
    try {
      InetSocketAddress address =
          new InetSocketAddress(
              InetAddress.getLoopbackAddress(), port == 0 ? FreePorts.next() : port);
      NettyServerBuilder builder =
          NettyServerBuilder.forAddress(address).maxInboundMessageSize(requestBytes);
      for (BindableService service : services) {
        builder.addService(service);
      }
      return new FaultyServer(builder.build().start());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Serves with TLS.
  public static FaultyServer start(int port, ServerCredentials tls, BindableService service)
      throws IOException {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    return new FaultyServer(
        NettyServerBuilder.forAddress(address, tls).addService(service).build().start());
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

  /// Returns the receiving end of a stream whose requests do not matter.
  public static <T> StreamObserver<T> ignoring() {
    return new StreamObserver<>() {
      @Override
      public void onNext(T request) {}

      @Override
      public void onError(Throwable error) {}

      @Override
      public void onCompleted() {}
    };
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

  /// Cuts every connection, and frees the port for another server.
  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    server.shutdownNow();
    try {
      server.awaitTermination(10, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (port > 0) {
      awaitFreePort();
    }
  }

  /// The JDK closes a socket that has a selector at the next select, which may come after gRPC
  /// has reported the server as terminated.
  private void awaitFreePort() {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
    while (true) {
      try (ServerSocket _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        return;
      } catch (IOException e) {
        if (!(e instanceof BindException) || System.nanoTime() > deadline) {
          throw new UncheckedIOException(e);
        }
        LockSupport.parkNanos(1_000_000);
      }
    }
  }
}
