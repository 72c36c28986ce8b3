package dev.etcdj.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Arrays;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/// Forwards connections to a loopback port, with the faults that a test sets. A fault replaces the
/// earlier one of its kind. Thread: safe.
///
/// ```java
/// try (FaultyLink link = new FaultyLink(member.spec().clientPort());
///     Client client = Client.open(link.url())) {
///   link.cut(direction -> !direction.toTarget()); // Requests arrive, and their responses wait.
///   link.heal();
/// }
/// ```
public final class FaultyLink implements AutoCloseable {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
  private static final int CHUNK_BYTES = 16 << 10;
  private static final int MAX_QUEUED_CHUNKS = 4_096;
  private static final int CHUNKS_PER_BREAK = 8;

  /// How long a member may work on the last requests of a connection that has closed.
  private static final long LINGER_MILLIS = 200;

  private final ServerSocket listening;
  private final Set<Socket> clients = ConcurrentHashMap.newKeySet();
  private final int target;
  private final Executor threads;

  // The test writes these, and the threads of the connections read them.
  private volatile int requestMillis;
  private volatile int responseMillis;
  private volatile long cutUntilNanos = System.nanoTime();
  private volatile Predicate<Direction> cut = _ -> false;
  private volatile Predicate<Direction> refused = _ -> false;
  private volatile ToIntFunction<Direction> throttleMillis = _ -> 0;
  private volatile @Nullable Random breakSeeds;
  private volatile boolean closesByReset;

  /// One direction of a connection, by which a fault chooses what it affects.
  ///
  /// @param client the accepted socket, which identifies the connection
  /// @param firstBytes the connection's first chunk; empty until it has arrived
  public record Direction(Socket client, boolean toTarget, String firstBytes) {}

  public FaultyLink(int target) {
    this(target, Thread::startVirtualThread);
  }

  /// @param threads gives each task a thread of its own
  public FaultyLink(int target, Executor threads) {
    this.target = target;
    this.threads = threads;
    try {
      listening = new ServerSocket(0, 128, LOOPBACK);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    threads.execute(this::accept);
  }

  public int port() {
    return listening.getLocalPort();
  }

  public String url() {
    return "http://127.0.0.1:" + port();
  }

  /// Makes a client see RST in place of FIN when the target closes or a fault refuses it.
  public FaultyLink closingByReset() {
    closesByReset = true;
    return this;
  }

  /// Adds latency, and leaves the bandwidth as it is.
  public void delay(int requestMillis, int responseMillis) {
    this.requestMillis = requestMillis;
    this.responseMillis = responseMillis;
  }

  /// Limits the bandwidth: each chunk of at most 16 KiB takes this long.
  public void throttle(ToIntFunction<Direction> millis) {
    throttleMillis = millis;
  }

  /// Holds back the bytes and the close of matching directions, as a network that drops packets
  /// does. Neither end notices, and everything arrives after the cut.
  public void cut(Predicate<Direction> which) {
    cut = which;
  }

  /// Cuts all directions for this long.
  public void cut(int millis) {
    cutUntilNanos = System.nanoTime() + millis * 1_000_000L;
  }

  /// Closes a connection, old or new, when it has bytes for a matching direction.
  public void refuse(Predicate<Direction> which) {
    refused = which;
  }

  /// Resets the clients' connections. The requests that are under way still arrive.
  public void reset() {
    for (Socket client : clients) {
      close(client, true);
    }
  }

  /// Breaks new connections at seeded points: before, inside or after a chunk, by FIN or by RST.
  /// The last bytes may arrive after their sender has seen the break.
  public void breakAtRandom(long seed) {
    breakSeeds = new Random(seed);
  }

  /// Ends all faults.
  public void heal() {
    delay(0, 0);
    throttle(_ -> 0);
    cut(0);
    cut(_ -> false);
    refuse(_ -> false);
    breakSeeds = null;
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listening.accept();
        clients.add(client);
        Random seeds = breakSeeds;
        Random random = seeds == null ? null : new Random(seeds.nextLong());
        threads.execute(() -> serve(client, random));
      }
    } catch (IOException closed) {
      reset();
    }
  }

  private void serve(Socket client, @Nullable Random seeds) {
    try {
      awaitPassage(new Direction(client, true, ""));
      Socket member = new Socket(LOOPBACK, target);
      AtomicReference<String> firstBytes = new AtomicReference<>();
      new Pipe(client, member, true, firstBytes, seeds).start();
      new Pipe(member, client, false, firstBytes, seeds).start();
    } catch (IOException | InterruptedException unreachable) {
      close(client, false);
    }
  }

  private void awaitPassage(Direction direction) throws InterruptedException {
    while (cut.test(direction)) {
      Thread.sleep(10);
    }
  }

  /// No bytes mean the end of the stream.
  private record Chunk(byte[] bytes, long dueNanos) {}

  /// Copies one direction. One thread reads and another writes, so that the delays of chunks
  /// overlap, and so that chunks outlive their sender's socket.
  private final class Pipe {
    private final BlockingQueue<Chunk> queue = new LinkedBlockingQueue<>(MAX_QUEUED_CHUNKS);
    private final Socket from;
    private final Socket to;
    private final boolean toTarget;
    private final AtomicReference<String> firstBytes;
    private final @Nullable Random breaks;

    /// The reader sets it before it queues the end, and the writer reads it afterwards.
    private boolean broken;

    Pipe(
        Socket from,
        Socket to,
        boolean toTarget,
        AtomicReference<String> firstBytes,
        @Nullable Random seeds) {
      this.from = from;
      this.to = to;
      this.toTarget = toTarget;
      this.firstBytes = firstBytes;
      this.breaks = seeds == null ? null : new Random(seeds.nextLong());
    }

    void start() {
      run(this::read);
      run(this::write);
    }

    private Direction direction() {
      String first = firstBytes.get();
      return new Direction(toTarget ? from : to, toTarget, first == null ? "" : first);
    }

    private void read() throws InterruptedException {
      byte[] buffer = new byte[CHUNK_BYTES];
      try {
        for (int size; !broken && (size = from.getInputStream().read(buffer)) > 0; ) {
          if (firstBytes.get() == null) {
            firstBytes.set(new String(buffer, 0, size, ISO_8859_1));
          }
          TimeUnit.MILLISECONDS.sleep(throttleMillis.applyAsInt(direction()));
          if (breaks != null && breakSeeds != null && breaks.nextInt(CHUNKS_PER_BREAK) == 0) {
            broken = true;
            close(from, breaks.nextBoolean());
            Thread.sleep(breaks.nextInt(2) * 20L);
            int[] sizes = {0, breaks.nextInt(size), size};
            size = sizes[breaks.nextInt(sizes.length)];
          }
          if (size > 0) {
            long delayNanos = (toTarget ? requestMillis : responseMillis) * 1_000_000L;
            queue.put(new Chunk(Arrays.copyOf(buffer, size), System.nanoTime() + delayNanos));
          }
        }
      } catch (IOException reset) {
        // It counts as the end of the stream.
      }
      queue.put(new Chunk(new byte[0], System.nanoTime()));
    }

    /// Takes chunks up to the end also after a failure, because the reader may wait for capacity.
    private void write() throws InterruptedException {
      for (Chunk chunk = queue.take(); chunk.bytes.length > 0; chunk = queue.take()) {
        if (!to.isClosed()) {
          deliver(chunk);
        }
      }
      awaitPassage(direction());
      if (toTarget && !broken) {
        Thread.sleep(LINGER_MILLIS);
      }
      close(to, closesByReset && !toTarget);
    }

    private void deliver(Chunk chunk) throws InterruptedException {
      TimeUnit.NANOSECONDS.sleep(chunk.dueNanos - System.nanoTime());
      TimeUnit.NANOSECONDS.sleep(cutUntilNanos - System.nanoTime());
      awaitPassage(direction());
      try {
        if (refused.test(direction())) {
          throw new IOException("refused");
        }
        to.setTcpNoDelay(true);
        to.getOutputStream().write(chunk.bytes);
      } catch (IOException failed) {
        // The other direction ends when it has delivered what it holds.
        close(to, closesByReset && !toTarget);
      }
    }
  }

  private interface Task {
    void run() throws InterruptedException;
  }

  private void run(Task task) {
    threads.execute(
        () -> {
          try {
            task.run();
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
  }

  private void close(Socket socket, boolean byReset) {
    clients.remove(socket);
    try (socket) {
      socket.setSoLinger(byReset, 0);
    } catch (IOException closed) {
      // The socket is closed in any case.
    }
  }

  @Override
  public void close() {
    heal();
    try {
      listening.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
