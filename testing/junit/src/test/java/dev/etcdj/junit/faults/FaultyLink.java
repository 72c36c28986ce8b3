package dev.etcdj.junit.faults;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

/// Forwards connections to a loopback port, and delays, cuts and resets them. Thread: safe.
public final class FaultyLink implements AutoCloseable {
  private static final int MAX_QUEUED_CHUNKS = 4_096;

  /// How long a member may work on the last requests of a connection that has closed.
  private static final long LINGER_MILLIS = 200;

  private final ServerSocket listening = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  private final Set<Socket> clients = ConcurrentHashMap.newKeySet();
  private final int target;
  private final Executor threads;
  private volatile int requestMillis;
  private volatile int responseMillis;
  private volatile long cutUntilNanos = System.nanoTime();
  private volatile Predicate<String> refused = _ -> false;

  /// No bytes mean the end of the stream.
  private record Chunk(byte[] bytes, long dueNanos) {}

  public FaultyLink(int target) throws IOException {
    this(target, Thread::startVirtualThread);
  }

  FaultyLink(int target, Executor threads) throws IOException {
    this.threads = threads;
    this.target = target;
    threads.execute(this::accept);
  }

  public String url() {
    return "http://127.0.0.1:" + listening.getLocalPort();
  }

  public void delay(int requestMillis, int responseMillis) {
    this.requestMillis = requestMillis;
    this.responseMillis = responseMillis;
  }

  /// Holds all bytes back for this long. Neither end notices.
  public void cut(int millis) {
    cutUntilNanos = System.nanoTime() + millis * 1_000_000L;
  }

  /// Resets the clients' connections. The requests that are under way still arrive.
  public void reset() {
    clients.forEach(this::close);
  }

  /// Closes the connections, old and new, whose first bytes match.
  void refuse(Predicate<String> firstBytes) {
    refused = firstBytes;
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listening.accept();
        clients.add(client);
        threads.execute(() -> serve(client));
      }
    } catch (IOException closed) {
      reset();
    }
  }

  private void serve(Socket client) {
    try (Socket member = new Socket(InetAddress.getLoopbackAddress(), target)) {
      client.setSoLinger(true, 0);
      AtomicReference<String> firstBytes = new AtomicReference<>();
      threads.execute(() -> forward(member, client, false, firstBytes));
      forward(client, member, true, firstBytes);
    } catch (IOException unreachable) {
      close(client);
    }
  }

  private void forward(
      Socket from, Socket to, boolean requests, AtomicReference<String> firstBytes) {
    BlockingQueue<Chunk> queue = new LinkedBlockingQueue<>(MAX_QUEUED_CHUNKS);
    threads.execute(() -> read(from, queue, requests));
    try {
      to.setTcpNoDelay(true);
      for (Chunk chunk = queue.take(); chunk.bytes.length > 0; chunk = queue.take()) {
        if (firstBytes.get() == null) {
          firstBytes.set(new String(chunk.bytes, StandardCharsets.ISO_8859_1));
        }
        if (refused.test(firstBytes.get())) {
          return;
        }
        TimeUnit.NANOSECONDS.sleep(chunk.dueNanos - System.nanoTime());
        TimeUnit.NANOSECONDS.sleep(cutUntilNanos - System.nanoTime());
        to.getOutputStream().write(chunk.bytes);
      }
      Thread.sleep(LINGER_MILLIS);
    } catch (IOException | InterruptedException broken) {
      // The other direction ends when it has delivered what it holds.
    } finally {
      close(to);
    }
  }

  private void read(Socket from, BlockingQueue<Chunk> queue, boolean requests) {
    byte[] buffer = new byte[4_096];
    try {
      InputStream in = from.getInputStream();
      // A full queue ends the connection. Its last place is for that end.
      for (int size = in.read(buffer);
          size > 0 && queue.remainingCapacity() > 1;
          size = in.read(buffer)) {
        long delayNanos = (requests ? requestMillis : responseMillis) * 1_000_000L;
        queue.add(new Chunk(Arrays.copyOf(buffer, size), System.nanoTime() + delayNanos));
      }
    } catch (IOException broken) {
      // It counts as the end of the stream.
    }
    queue.add(new Chunk(new byte[0], 0));
  }

  private void close(Socket socket) {
    clients.remove(socket);
    try {
      socket.close();
    } catch (IOException e) {
      // The socket is closed in any case.
    }
  }

  @Override
  public void close() throws IOException {
    listening.close();
  }
}
