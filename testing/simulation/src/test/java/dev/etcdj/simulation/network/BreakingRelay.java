package dev.etcdj.simulation.network;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Random;

/// A TCP relay on the loopback address whose connections break at seeded points: before, inside or
/// after the bytes of a read, by FIN or by RST. The last bytes may arrive after their sender has
/// seen the break.
final class BreakingRelay implements AutoCloseable {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
  private static final int READS_PER_BREAK = 8;

  private final ServerSocket listener = new ServerSocket(0, 128, LOOPBACK);

  /// Written by the test, and read by the threads that copy.
  private volatile boolean healed;

  BreakingRelay(long seed, int targetPort) throws IOException {
    Thread.startVirtualThread(() -> accept(new Random(seed), targetPort));
  }

  String url() {
    return "http://127.0.0.1:" + listener.getLocalPort();
  }

  void heal() {
    healed = true;
  }

  private void accept(Random seeds, int targetPort) {
    try {
      while (true) {
        Socket client = listener.accept();
        Socket server = new Socket(LOOPBACK, targetPort);
        Random requests = new Random(seeds.nextLong());
        Random responses = new Random(seeds.nextLong());
        Thread.startVirtualThread(() -> copy(client, server, requests));
        Thread.startVirtualThread(() -> copy(server, client, responses));
      }
    } catch (IOException closed) {
      // The test has ended.
    }
  }

  private void copy(Socket from, Socket to, Random random) {
    byte[] buffer = new byte[64 << 10];
    try {
      to.setTcpNoDelay(true);
      for (int count = read(from, buffer); count > 0; count = read(from, buffer)) {
        if (!healed && random.nextInt(READS_PER_BREAK) == 0) {
          breakAt(from, to, buffer, count, random);
          return;
        }
        to.getOutputStream().write(buffer, 0, count);
      }
    } catch (IOException | InterruptedException broken) {
      // The connection has ended, as the members will see.
    }
    // If the other direction has closed the socket, it may still have bytes to deliver.
    if (!from.isClosed()) {
      close(from);
      close(to);
    }
  }

  private static int read(Socket from, byte[] buffer) throws IOException {
    return from.getInputStream().read(buffer);
  }

  private static void breakAt(Socket from, Socket to, byte[] buffer, int count, Random random)
      throws IOException, InterruptedException {
    try (to) {
      from.setSoLinger(random.nextBoolean(), 0);
      from.close();
      Thread.sleep(random.nextInt(2) * 20L);
      int[] lengths = {0, random.nextInt(count), count};
      to.getOutputStream().write(buffer, 0, lengths[random.nextInt(lengths.length)]);
    }
  }

  private static void close(Closeable socket) {
    try {
      socket.close();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  @Override
  public void close() {
    close(listener);
  }
}
