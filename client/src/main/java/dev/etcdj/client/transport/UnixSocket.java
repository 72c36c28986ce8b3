package dev.etcdj.client.transport;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.file.InvalidPathException;
import java.util.concurrent.TimeUnit;

/// A connection to a Unix domain socket as a `Socket`, which [Endpoint#connect] returns and
/// `SSLSocket` needs. The JDK offers only a channel for it.
///
/// The channel is non-blocking: a blocking one has no read timeout, and an interrupt of one caller
/// would close it for all.
/// Thread: one reader and one writer at a time; any thread may close it.
final class UnixSocket extends Socket {
  private final SocketChannel channel;
  private final Selector readable;
  private final Selector writable;

  /// Read by the thread that reads; 0: no limit.
  private volatile int timeoutMillis;

  private UnixSocket(SocketChannel channel, Selector readable, Selector writable) {
    this.channel = channel;
    this.readable = readable;
    this.writable = writable;
  }

  /// Connects. It does not wait: the kernel accepts the connection or refuses it at once.
  static UnixSocket connectTo(String file) throws IOException {
    SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
    Selector readable = null;
    Selector writable = null;
    try {
      channel.configureBlocking(false);
      if (!channel.connect(UnixDomainSocketAddress.of(file)) && !channel.finishConnect()) {
        throw new SocketException("the server's backlog is full");
      }
      readable = Selector.open();
      channel.register(readable, SelectionKey.OP_READ);
      writable = Selector.open();
      channel.register(writable, SelectionKey.OP_WRITE);
      return new UnixSocket(channel, readable, writable);
    } catch (IOException | InvalidPathException e) {
      try (channel;
          Selector unusedReadable = readable;
          Selector unusedWritable = writable) {
        throw e instanceof IOException failure ? failure : new SocketException(e.getMessage());
      }
    }
  }

  @Override
  public InputStream getInputStream() {
    return new InputStream() {
      @Override
      public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
      }

      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        return length == 0 ? 0 : receive(ByteBuffer.wrap(bytes, offset, length));
      }
    };
  }

  @Override
  public OutputStream getOutputStream() {
    return new OutputStream() {
      @Override
      public void write(int b) throws IOException {
        write(new byte[] {(byte) b}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(bytes, offset, length);
        while (buffer.hasRemaining()) {
          if (channel.write(buffer) == 0) {
            await(writable, 0);
          }
        }
      }
    };
  }

  private int receive(ByteBuffer buffer) throws IOException {
    int limit = timeoutMillis;
    long start = System.nanoTime();
    while (true) {
      int count = channel.read(buffer);
      if (count != 0) {
        return count;
      }
      long left = limit - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
      if (limit > 0 && left <= 0) {
        throw new SocketTimeoutException("Read timed out");
      }
      await(readable, limit > 0 ? left : 0);
    }
  }

  private static void await(Selector selector, long millis) throws IOException {
    // A selector does not wait while its thread is interrupted.
    boolean interrupted = Thread.interrupted();
    try {
      selector.select(key -> {}, millis);
    } catch (ClosedSelectorException | CancelledKeyException e) {
      throw new SocketException("Socket closed");
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  @Override
  public void setSoTimeout(int millis) {
    timeoutMillis = millis;
  }

  @Override
  public int getSoTimeout() {
    return timeoutMillis;
  }

  @Override
  public int getSoLinger() {
    return -1;
  }

  @Override
  public boolean isConnected() {
    return true;
  }

  @Override
  public void shutdownInput() throws IOException {
    channel.shutdownInput();
  }

  @Override
  public void shutdownOutput() throws IOException {
    channel.shutdownOutput();
  }

  @Override
  public void close() throws IOException {
    try (channel;
        readable;
        writable) {
      super.close();
    }
  }
}
