package dev.etcdj.etcdutl.undo;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.DeleteResponse;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.maintenance.SnapshotReader;
import dev.etcdj.etcdutl.offline.SnapshotKeys;
import dev.etcdj.etcdutl.undo.KeyChange.Kind;
import dev.etcdj.etcdutl.undo.UndoListener.Outcome;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.server.transport.http.Listener;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantees: an undo shows the difference to the earlier state, gives exactly what it showed, and
/// loses no write that it did not list. A revert takes back only the undo's own writes.
///
/// Method: a real member gets random writes and mistakes. Between the undo's requests another
/// client writes, responses are lost, and runs are cut off. The model is a map of that client's
/// writes. `-Dseed=` replays one seed, and `-Dseeds=` sets their number.
class UndoPropertyTest {
  private static final int KEYS = 40;

  private record Stored(String value, long lease) {
    static final Stored ABSENT = new Stored(null, 0);

    static Stored of(KeyValue pair) {
      return pair.version() == 0 ? ABSENT : new Stored(pair.value().toStringUtf8(), pair.lease());
    }
  }

  @TempDir Path folder;
  private Client client;
  private LiveCluster cluster;
  private Random random;
  private String prefix;
  private int writes;
  private long revision;
  private boolean isDisturbed;
  private int interruptions;
  private int conflicts;
  private final Map<String, Stored> model = new TreeMap<>();

  /// The keys that the other client has written since the undo began.
  private final Set<String> touched = new HashSet<>();

  @Test
  void anUndoGivesWhatItShowed() throws Exception {
    long first = Long.getLong("seed", 0);
    long seeds = Long.getLong("seed") == null ? Long.getLong("seeds", 2) : 1;
    try (EtcdServer server =
            EtcdServer.builder()
                .settings(all -> all.storage(storage -> storage.unsafeNoFsync(true)))
                .start();
        Client other = Client.open(server.endpoint());
        LiveCluster live =
            new LiveCluster(
                ClientConfig.to(server.endpoint()), calls -> calls.through(new Faults()))) {
      client = other;
      cluster = live;
      for (long seed = first; seed < first + seeds; seed++) {
        try {
          check(seed);
        } catch (AssertionError | Exception e) {
          throw new AssertionError("-Dseed=" + seed + ": " + e, e);
        }
      }
    }
    assertTrue(seeds < 12 || (interruptions > 0 && conflicts > 0), "the faults have no effect");
  }

  private void check(long seed) throws Exception {
    random = new Random(new SplittableRandom(seed).nextLong());
    prefix = seed + "/m/";
    model.clear();
    Files.deleteIfExists(folder.resolve("plan.progress"));
    Files.deleteIfExists(folder.resolve("plan.written"));
    long lasting = client.lease().grant(3_600).join().id();
    long ending = client.lease().grant(3_600).join().id();
    writeSome(40, 0, 0, 0, lasting, ending);
    Map<String, Stored> earlier = new TreeMap<>(model);
    long target = revision;
    delete(prefix + random.nextInt(4));
    writeSome(15, 0, lasting);
    client.lease().revoke(ending).join();
    model.values().removeIf(stored -> stored.lease == ending);

    Set<Kind> kinds = EnumSet.allOf(Kind.class);
    kinds.removeIf(kind -> kind != Kind.CREATE && random.nextInt(3) == 0);
    boolean changesLeases = seed % 2 == 0;
    touched.clear();
    isDisturbed = true;
    Map<String, KeyChange> shown = plan(target, kinds, changesLeases);
    for (String key : keys()) {
      Stored wanted = get(earlier, key);
      Stored seen = shown.containsKey(key) ? Stored.of(shown.get(key).before()) : get(model, key);
      Kind kind =
          seen.value == null ? Kind.CREATE : wanted.value == null ? Kind.DELETE : Kind.CHANGE;
      boolean isDue =
          key.startsWith(prefix)
              && !wanted.equals(seen)
              && wanted.lease != ending
              && (changesLeases || wanted.lease == seen.lease)
              && kinds.contains(kind);
      assertTrue(shown.containsKey(key) ? isDue : !isDue || touched.contains(key), key);
      assertTrue(!shown.containsKey(key) || wanted.equals(Stored.of(shown.get(key).after())), key);
    }
    assertEquals(model, stored(), "a plan writes nothing");

    client.kv().compact(revision, false).join();
    writeToTheEnd();
    isDisturbed = false;
    Map<String, Stored> result = stored();
    for (String key : keys()) {
      KeyChange change = shown.get(key);
      boolean isWritten = change != null && Stored.of(change.before()).equals(get(model, key));
      // The other client may have deleted the key after the undo brought it back.
      if (!(isDeletedMeanwhile(key) && !result.containsKey(key))) {
        assertEquals(
            isWritten ? Stored.of(change.after()) : get(model, key), get(result, key), key);
      }
    }
    checkRevert(shown);
  }

  private void checkRevert(Map<String, KeyChange> shown) throws Exception {
    for (int i = 0; i < 5; i++) {
      put(0);
    }
    planner("back", (_, _) -> {}).revert(folder.resolve("plan"));
    new PlanWriter(cluster, (_, _) -> {}).write(folder.resolve("back"));
    Map<String, Stored> result = stored();
    shown.forEach(
        (key, change) -> {
          // After a lost response, a key that both have deleted does not tell who was first.
          if (change.kind() == Kind.DELETE && isDeletedMeanwhile(key) && result.containsKey(key)) {
            model.put(key, Stored.of(change.before()));
          }
        });
    assertEquals(model, result, "after the revert");
  }

  private boolean isDeletedMeanwhile(String key) {
    return touched.contains(key) && !model.containsKey(key);
  }

  private Map<String, KeyChange> plan(long target, Set<Kind> kinds, boolean changesLeases)
      throws Exception {
    Map<String, KeyChange> shown = new TreeMap<>();
    UndoPlanner planner =
        planner(
            "plan",
            (outcome, change) -> {
              if (outcome == Outcome.ACCEPTED) {
                assertNull(shown.put(change.key().toStringUtf8(), change));
              }
            });
    try (KeyHistories keys =
        new KeyHistories(copyFromUtf8(prefix), _ -> true, ByteString.EMPTY, folder)) {
      if (random.nextInt(3) > 0) {
        keys.addState(cluster, target);
      } else {
        readSnapshot(keys);
      }
      keys.chooseState(target);
      planner.undo(keys, kinds, changesLeases);
    }
    return shown;
  }

  private void readSnapshot(KeyHistories keys) throws Exception {
    Path file = folder.resolve("snapshot");
    try (SnapshotReader in = client.maintenance().snapshot();
        OutputStream out = Files.newOutputStream(file)) {
      in.transferTo(out);
    }
    try (SnapshotKeys snapshot = new SnapshotKeys(file)) {
      keys.requireSameWrites(snapshot.oldest(), snapshot.read(row -> keys.add(KeyValue.of(row))));
    }
  }

  private void writeToTheEnd() throws Exception {
    UndoListener listener =
        (outcome, change) -> {
          if (outcome != Outcome.ACCEPTED && outcome != Outcome.IGNORED) {
            assertTrue(outcome == Outcome.CONFLICT || outcome == Outcome.UNKNOWN, outcome::name);
            assertTrue(touched.contains(change.key().toStringUtf8()), change::toString);
            conflicts++;
          }
        };
    for (String plan = "plan"; ; plan = "rest") {
      try {
        new PlanWriter(cluster, listener).write(folder.resolve(plan), folder.resolve("plan"));
        return;
      } catch (EtcdException e) {
        assertEquals(RpcError.Code.ABORTED, e.code());
        interruptions++;
        planner("rest", listener).resume(folder.resolve("plan"));
      }
    }
  }

  private UndoPlanner planner(String file, UndoListener listener) {
    return new UndoPlanner(cluster, folder.resolve(file), _ -> true, listener);
  }

  /// Keys that are prefixes of each other, that sort differently as signed bytes, and that lie just
  /// outside the range.
  private List<String> keys() {
    List<String> keys =
        new ArrayList<>(
            List.of(
                prefix + "é",
                prefix + "1\0",
                prefix.replace("m/", "m."),
                prefix.replace("m/", "m0")));
    IntStream.range(0, KEYS).forEach(number -> keys.add(prefix + number));
    return keys;
  }

  private void writeSome(int count, long... leases) {
    for (int i = 0; i < count; i++) {
      if (random.nextInt(5) == 0) {
        delete(keys().get(random.nextInt(keys().size())));
      } else {
        put(leases[random.nextInt(leases.length)]);
      }
    }
  }

  private void put(long lease) {
    String key = keys().get(random.nextInt(keys().size()));
    String value = "v" + ++writes;
    PutRequest put = PutRequest.of(copyFromUtf8(key), copyFromUtf8(value)).withLease(lease);
    revision = client.kv().put(put).join().header().revision();
    model.put(key, new Stored(value, lease));
    touched.add(key);
  }

  private void delete(String start) {
    DeleteResponse response =
        client.kv().delete(new DeleteRequest(KeyRange.prefix(copyFromUtf8(start)), true)).join();
    revision = response.header().revision();
    for (KeyValue pair : response.prevKvs()) {
      model.remove(pair.key().toStringUtf8());
      touched.add(pair.key().toStringUtf8());
    }
  }

  private Map<String, Stored> stored() {
    Map<String, Stored> found = new TreeMap<>();
    KeyRange all = KeyRange.prefix(copyFromUtf8(prefix.replace("m/", "")));
    client
        .kv()
        .get(GetRequest.of(all))
        .join()
        .kvs()
        .forEach(pair -> found.put(pair.key().toStringUtf8(), Stored.of(pair)));
    return found;
  }

  private static Stored get(Map<String, Stored> state, String key) {
    return state.getOrDefault(key, Stored.ABSENT);
  }

  /// Lets the other client write before a request, and replaces responses to transactions by
  /// errors.
  private final class Faults implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      if (isDisturbed) {
        writeSome(random.nextInt(2), 0);
      }
      ClientCall<Q, R> call = next.newCall(method, options);
      if (!isDisturbed || !method.getBareMethodName().equals("Txn") || random.nextInt(5) > 0) {
        return call;
      }
      Status error = random.nextBoolean() ? Status.UNAVAILABLE : Status.ABORTED;
      return failing(call, error);
    }
  }

  /// Lets the request through, and replaces its response by `error`.
  static <Q, R> ClientCall<Q, R> failing(ClientCall<Q, R> call, Status error) {
    return new SimpleForwardingClientCall<>(call) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        super.start(
            new SimpleForwardingClientCallListener<>(listener) {
              @Override
              public void onMessage(R lost) {}

              @Override
              public void onClose(Status status, Metadata trailers) {
                super.onClose(error, trailers);
              }
            },
            headers);
      }
    };
  }
}
