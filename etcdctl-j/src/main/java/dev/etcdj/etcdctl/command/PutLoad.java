package dev.etcdj.etcdctl.command;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.etcdctl.text.RawText;
import dev.etcdj.proto.status.EtcdException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/// Puts random keys, a bounded number at a time, and measures how long each takes.
final class PutLoad implements AutoCloseable {
  /// More connections would cost this process more than the cluster.
  private static final int MAX_CONNECTIONS = 50;

  private final List<Client> clients = new ArrayList<>();
  private final ByteString prefix;
  private final int keyBytes;
  private final ByteString value;
  private final int atOnce;
  private final Semaphore free;
  private final long startNanos = System.nanoTime();

  @GuardedBy("this")
  private final Map<String, Integer> errors = new TreeMap<>();

  @GuardedBy("this")
  private long count;

  @GuardedBy("this")
  private double sumSeconds;

  @GuardedBy("this")
  private double sumOfSquares;

  @GuardedBy("this")
  private double slowestSeconds;

  /// What has been measured.
  ///
  /// @param errors how often each happened
  record Result(
      double putsPerSecond,
      double slowestSeconds,
      double deviationSeconds,
      Map<String, Integer> errors) {}

  /// @param keyBytes length of the random part of a key
  /// @param atOnce most requests on their way
  PutLoad(Session session, String prefix, int keyBytes, int valueBytes, int atOnce) {
    for (int i = 0; i < Math.min(atOnce, MAX_CONNECTIONS); i++) {
      clients.add(session.open(session.endpoints()));
    }
    this.prefix = RawText.bytes(prefix);
    this.keyBytes = keyBytes;
    this.value = ByteString.copyFrom(new byte[valueBytes]);
    this.atOnce = atOnce;
    this.free = new Semaphore(atOnce);
  }

  /// Sends a put, when one of those before has been answered or there is room.
  void put() throws InterruptedException {
    free.acquire();
    byte[] random = new byte[keyBytes];
    ThreadLocalRandom.current().nextBytes(random);
    Client client = clients.get(ThreadLocalRandom.current().nextInt(clients.size()));
    long start = System.nanoTime();
    client
        .kv()
        .put(prefix.concat(ByteString.copyFrom(random)), value)
        .whenComplete(
            (answer, error) -> {
              answered((System.nanoTime() - start) / 1e9, error);
              free.release();
            });
  }

  private synchronized void answered(double seconds, @Nullable Throwable error) {
    if (error != null) {
      String text = error instanceof EtcdException e ? ErrorText.of(e) : error.toString();
      errors.merge(text, 1, Integer::sum);
      return;
    }
    count++;
    sumSeconds += seconds;
    sumOfSquares += seconds * seconds;
    slowestSeconds = Math.max(slowestSeconds, seconds);
  }

  /// Waits for all answers.
  Result finish() throws InterruptedException {
    free.acquire(atOnce);
    double elapsedSeconds = (System.nanoTime() - startNanos) / 1e9;
    synchronized (this) {
      double mean = count == 0 ? 0 : sumSeconds / count;
      double variance = count == 0 ? 0 : Math.max(0, sumOfSquares / count - mean * mean);
      return new Result(
          count / elapsedSeconds, slowestSeconds, Math.sqrt(variance), Map.copyOf(errors));
    }
  }

  @Override
  public void close() {
    clients.forEach(Client::close);
  }
}
