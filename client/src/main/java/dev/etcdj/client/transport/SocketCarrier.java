package dev.etcdj.client.transport;

import dev.etcdj.client.transport.http2.Http2Channel;
import io.grpc.Channel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/// One connection by a plain socket, to one member at a time.
final class SocketCarrier implements CallCarrier {
  private final Http2Channel channel;

  private SocketCarrier(Http2Channel channel) {
    this.channel = channel;
  }

  /// @param tls null: plain text
  /// @throws UncheckedIOException when a TLS file cannot be read
  static SocketCarrier open(
      List<Endpoint> endpoints, Transport.Options options, @Nullable TlsOptions tls) {
    SSLSocketFactory factory;
    try {
      factory = tls == null ? null : tls.sockets();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    int timeoutMillis = Math.toIntExact(options.connectTimeout().toMillis());
    boolean anyCertificate = tls != null && tls.skipVerify();
    return new SocketCarrier(
        new Http2Channel(
            endpoints.stream()
                .map(endpoint -> new Member(endpoint, timeoutMillis, factory, anyCertificate))
                .toList(),
            new Http2Channel.Limits(
                options.limits().responseBytes(),
                options.pings().interval().toMillis(),
                options.pings().timeout().toMillis())));
  }

  @Override
  public Channel channel() {
    return channel;
  }

  @Override
  public ScheduledExecutorService scheduler() {
    return channel.scheduler();
  }

  @Override
  public void refused() {
    channel.refused();
  }

  @Override
  public boolean isClosed() {
    return channel.isClosed();
  }

  @Override
  public void close() {
    channel.close();
  }

  /// @param tls null: plain text
  private record Member(
      Endpoint endpoint, int timeoutMillis, @Nullable SSLSocketFactory tls, boolean anyCertificate)
      implements Http2Channel.Server {
    @Override
    public String authority() {
      return endpoint.authority();
    }

    @Override
    public Socket dial() throws IOException {
      Socket plain = endpoint.connect(timeoutMillis);
      try {
        return tls == null ? plain : secured(plain, tls);
      } catch (IOException e) {
        plain.close();
        throw e;
      }
    }

    private Socket secured(Socket plain, SSLSocketFactory factory) throws IOException {
      SSLSocket socket =
          (SSLSocket) factory.createSocket(plain, endpoint.host(), endpoint.port(), true);
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {"h2"});
      if (!anyCertificate) {
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
      }
      socket.setSSLParameters(parameters);
      plain.setSoTimeout(timeoutMillis);
      socket.startHandshake();
      plain.setSoTimeout(0);
      return socket;
    }
  }
}
