package dev.etcdj.robustness;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;

/// Clients that put unique values under a few keys, each at a steady rate, through whatever member
/// answers. A failed put has an unknown outcome and is not tried again.
final class Writers implements AutoCloseable {
  private final ProcessCluster cluster;
  private final History history;
  private final List<Thread> threads = new ArrayList<>();
  private final AtomicLongArray longestPauseNanos;
  private final String padding;
  private volatile boolean stopping;

  /// @param pauseMillis between two puts of one client
  Writers(ProcessCluster cluster, History history, int clients, long pauseMillis, long seed) {
    this(cluster, history, clients, pauseMillis, seed, "");
  }

  /// @param padding is appended to every second value
  Writers(
      ProcessCluster cluster,
      History history,
      int clients,
      long pauseMillis,
      long seed,
      String padding) {
    this.padding = padding;
    this.cluster = cluster;
    this.history = history;
    this.longestPauseNanos = new AtomicLongArray(clients);
    for (int i = 0; i < clients; i++) {
      int client = i;
      threads.add(
          Thread.ofVirtual().start(() -> write(client, pauseMillis, new Random(seed + client))));
    }
  }

  private void write(int client, long pauseMillis, Random random) {
    long served = System.nanoTime();
    for (long n = 0; !stopping; n++) {
      String key = "key-" + random.nextInt(20);
      String value = "client " + client + " put " + n + (n % 2 == 0 ? padding : "");
      List<Integer> voters = List.copyOf(cluster.voters());
      int member = voters.get(random.nextInt(voters.size()));
      try {
        if (cluster.member(member).running()) {
          long revision =
              KVGrpc.newBlockingStub(cluster.channel(member))
                  .withDeadlineAfter(3, TimeUnit.SECONDS)
                  .put(
                      PutRequest.newBuilder()
                          .setKey(ByteString.copyFromUtf8(key))
                          .setValue(ByteString.copyFromUtf8(value))
                          .build())
                  .getHeader()
                  .getRevision();
          history.acknowledged(key, value, revision);
          long now = System.nanoTime();
          longestPauseNanos.accumulateAndGet(client, now - served, Math::max);
          served = now;
        }
      } catch (StatusRuntimeException unknownOutcome) {
        // The value is never written again; if it was applied all the same, the history shows it.
      }
      // A failed put needs the pause too: it fails at once while the member's port is closed.
      try {
        Thread.sleep(pauseMillis);
      } catch (InterruptedException stop) {
        return;
      }
    }
  }

  /// For each of them, the longest time in which it had nothing acknowledged.
  List<Long> longestPausesMillis() {
    return IntStream.range(0, threads.size())
        .mapToObj(client -> longestPauseNanos.get(client) / 1_000_000)
        .toList();
  }

  /// Ends the clients after the put in hand.
  @Override
  public void close() throws InterruptedException {
    stopping = true;
    for (Thread thread : threads) {
      thread.join();
    }
  }
}
