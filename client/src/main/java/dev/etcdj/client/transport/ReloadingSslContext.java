package dev.etcdj.client.transport;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSessionContext;
import org.jspecify.annotations.Nullable;

/// Gives each new connection the current contents of the TLS files. A change replaces the whole
/// context, so that no TLS session of the old certificate is resumed.
///
/// Thread: safe. The files are read on an event loop, once for each connection.
final class ReloadingSslContext extends SslContext {
  private final TlsOptions options;

  @GuardedBy("this")
  private List<ByteString> contents;

  /// Threads without the lock read its settings, which are the same in each context.
  private volatile SslContext context;

  /// @throws IOException if a file cannot be used
  ReloadingSslContext(TlsOptions options) throws IOException {
    this.options = options;
    this.contents = readFiles(options);
    this.context = options.newContext();
  }

  private static List<ByteString> readFiles(TlsOptions options) {
    return Stream.of(options.caFile(), options.certFile(), options.keyFile())
        .map(ReloadingSslContext::read)
        .toList();
  }

  /// Leaves out a pipe, which can be read only once.
  private static ByteString read(@Nullable File file) {
    try {
      return file != null && file.isFile()
          ? ByteString.copyFrom(Files.readAllBytes(file.toPath()))
          : ByteString.EMPTY;
    } catch (IOException e) {
      return ByteString.EMPTY; // Making a context reports the error.
    }
  }

  private synchronized SslContext current() {
    List<ByteString> found = readFiles(options);
    if (!found.equals(contents)) {
      try {
        context = options.newContext();
      } catch (IOException e) {
        // A renewal may have replaced the certificate, but not yet its key.
        System.getLogger(TlsOptions.class.getName())
            .log(
                System.Logger.Level.WARNING,
                "the changed TLS files are not used: " + e.getMessage());
      }
      contents = found;
    }
    return context;
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator) {
    return current().newEngine(allocator);
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
    return current().newEngine(allocator, host, port);
  }

  @Override
  public boolean isClient() {
    return true;
  }

  @Override
  public List<String> cipherSuites() {
    return context.cipherSuites();
  }

  @Override
  @SuppressWarnings("deprecation") // Netty requires this method, and gRPC calls it
  public io.netty.handler.ssl.ApplicationProtocolNegotiator applicationProtocolNegotiator() {
    return context.applicationProtocolNegotiator();
  }

  @Override
  public SSLSessionContext sessionContext() {
    return context.sessionContext();
  }
}
