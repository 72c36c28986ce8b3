package dev.etcdj.etcdutl.undo;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.etcdutl.undo.UndoListener.Outcome;
import dev.etcdj.server.embed.EtcdServer;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantees: each key gets a revision of its own, and no key is written twice, whether a
/// response is lost or a run is resumed. Method: a real member.
class PlanWriterTest {
  private static final ByteString PREFIX = copyFromUtf8("/a/");

  @TempDir private Path folder;
  private EtcdServer server;
  private Client client;
  private LiveCluster cluster;
  private final List<Outcome> outcomes = new ArrayList<>();
  private final UndoListener listener = (outcome, _) -> outcomes.add(outcome);
  private boolean losesResponse;
  private boolean deletesFirst;

  @BeforeEach
  void start() throws Exception {
    server =
        EtcdServer.builder()
            .settings(all -> all.storage(storage -> storage.unsafeNoFsync(true)))
            .start();
    client = Client.open(server.endpoint());
    cluster =
        new LiveCluster(
            ClientConfig.to(server.endpoint()), calls -> calls.through(new LostResponse()));
  }

  @AfterEach
  void stop() {
    cluster.close();
    client.close();
    server.close();
  }

  @Test
  void eachKeyGetsItsOwnRevision() throws Exception {
    new PlanWriter(cluster, listener).write(plan(300));
    assertEquals(300, stored().stream().map(KeyValue::modRevision).distinct().count());
  }

  @Test
  void aKeyThatIsDeletedAfterALostResponseStaysDeleted() throws Exception {
    losesResponse = true;
    new PlanWriter(cluster, listener).write(plan(1));
    assertEquals(List.of(), stored());
    assertEquals(List.of(Outcome.UNKNOWN), outcomes);
  }

  @Test
  void aResumeDoesNotBringBackWhatWasDeletedAfterItsWrite() throws Exception {
    Path plan = plan(1);
    new PlanWriter(cluster, listener).write(plan, plan);
    long revision = deleteAll();
    plan(2);
    assertEquals(List.of(Outcome.CONFLICT, Outcome.ACCEPTED), resume(plan));
    client.kv().compact(revision, false).join();
    assertEquals(List.of(Outcome.UNKNOWN, Outcome.ACCEPTED), resume(plan));
  }

  @Test
  void aResumeWritesAKeyWhoseRequestNeverArrived() throws Exception {
    Path plan = plan(1);
    Files.writeString(folder.resolve("plan.progress"), "etcd-j undo progress 1 1 2f612f303030\n");
    assertEquals(new PlanProgress(1, copyFromUtf8("/a/000")), PlanProgress.of(plan));
    client.kv().put(PutRequest.of(PREFIX, PREFIX)).join();
    assertEquals(List.of(Outcome.ACCEPTED), resume(plan));
  }

  @Test
  void format1OfTheWritesIsReadPastATornLine() throws Exception {
    Files.writeString(
        folder.resolve("plan.written"), "etcd-j undo written 1\n7 2f61;\n8 2f\n0 2f63;\n");
    List<String> read = new ArrayList<>();
    PlanWrites.read(
        folder.resolve("plan"), one -> read.add(one.key().toStringUtf8() + one.modRevision()));
    assertEquals(List.of("/a7", "/c0"), read);
  }

  @Test
  void aSourceWithAWriteThatTheClusterLacksIsRefused() throws Exception {
    client.kv().put(PutRequest.of(PREFIX, PREFIX)).join();
    try (KeyHistories keys = new KeyHistories(PREFIX, _ -> true, ByteString.EMPTY, folder)) {
      keys.add(new KeyValue(PREFIX, 2, 2, 1, PREFIX, 0));
      keys.add(new KeyValue(PREFIX, 2, 3, 2, copyFromUtf8("dropped"), 0));
      keys.requireSameWrites(1, 3);
      UndoPlanner planner = new UndoPlanner(cluster, folder.resolve("plan"), _ -> true, listener);
      assertThrows(
          KeyHistories.OtherClusterException.class, () -> planner.undo(keys, Set.of(), false));
    }
  }

  @Test
  void aSourceWithAnotherWriteAtTheSameRevisionIsRefused() throws Exception {
    client.kv().put(PutRequest.of(PREFIX, copyFromUtf8("production"))).join();
    try (KeyHistories keys = new KeyHistories(PREFIX, _ -> true, ByteString.EMPTY, folder)) {
      keys.add(new KeyValue(PREFIX, 2, 2, 1, copyFromUtf8("staging"), 0));
      keys.requireSameWrites(1, 2);
      UndoPlanner planner = new UndoPlanner(cluster, folder.resolve("plan"), _ -> true, listener);
      assertThrows(
          KeyHistories.OtherClusterException.class, () -> planner.undo(keys, Set.of(), false));
    }
  }

  private List<Outcome> resume(Path plan) throws Exception {
    outcomes.clear();
    new UndoPlanner(cluster, folder.resolve("rest"), _ -> true, listener).resume(plan);
    return outcomes;
  }

  private Path plan(int keys) throws IOException {
    Path file = folder.resolve("plan");
    try (PlanFile.Output plan =
        new PlanFile.Output(file, cluster.header(PREFIX).clusterId(), PREFIX)) {
      for (int i = 0; i < keys; i++) {
        ByteString key = copyFromUtf8("/a/%03d".formatted(i));
        plan.add(new KeyChange(KeyChange.absent(key), new KeyValue(key, 1, 1, 1, key, 0)));
      }
      plan.finish();
    }
    return file;
  }

  private List<KeyValue> stored() {
    return client.kv().get(GetRequest.of(KeyRange.prefix(PREFIX))).join().kvs();
  }

  private long deleteAll() {
    return client.kv().delete(DeleteRequest.of(KeyRange.prefix(PREFIX))).join().header().revision();
  }

  /// Loses the response to one transaction, and deletes all keys before the next request.
  private final class LostResponse implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      if (deletesFirst) {
        deletesFirst = false;
        deleteAll();
      }
      ClientCall<Q, R> call = next.newCall(method, options);
      if (!losesResponse || !"Txn".equals(method.getBareMethodName())) {
        return call;
      }
      losesResponse = false;
      deletesFirst = true;
      return UndoPropertyTest.failing(call, Status.UNAVAILABLE);
    }
  }
}
