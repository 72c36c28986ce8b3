package dev.etcdj.server.cluster.join;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.server.durable.snapshot.SnapshotTaker;
import dev.etcdj.server.durable.snapshot.StoreSnapshot;
import dev.etcdj.server.transport.http.HttpCall;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.peer.PeerServer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Serves a copy of this member's store, and its current term, to a member that replaces its data
/// (`Refetch`). Each field is a big-endian number of 8 bytes:
///
/// ```
/// request: 0, cluster                → term
///          1, cluster, 1             → copy, its bytes, cluster, index, term
///          2, cluster, copy, offset  → contents from there on, 1 MiB at most
/// ```
///
/// [StoreAccess] says who is served. Requests 0 and 2 only read, so they are repeatable.
///
/// A copy has the packed format. Release 0.6 sends it only if request 1 ends with that second 1.
///
/// A copy is deleted one to two minutes after its last read. A new copy replaces those that were
/// read completely and, at [#MAX_COPIES], the least recently read one.
public final class StoreRoute {
  public static final String PATH = "/members/store";
  static final int TERM = 0;
  static final int OPEN = 1;
  static final int READ = 2;
  static final int PACKED = 1;
  static final int PART_BYTES = 1 << 20;
  private static final long KEEP_NANOS = 60_000_000_000L;

  /// At most three of seven members can be without data. Each copy is a file as large as the store.
  private static final int MAX_COPIES = 3;

  private static final String NOT_A_MEMBER =
      "all members are connected, so the caller is not one of them (a removed member must be added again, with an empty data directory)";

  private final RaftHandle raft;
  private final Proposer proposer;
  private final ReplicatedState state;
  private final SnapshotTaker snapshots;
  private final LongSupplier ids;
  private final Timers timers;
  private final DisconnectWait disconnectWait;
  private final Path folder;

  /// The copies by ID, least recently read first.
  @GuardedBy("this")
  private final SequencedMap<Long, StoredCopy> copies = new LinkedHashMap<>();

  /// A copy that a member may be reading.
  private static final class StoredCopy {
    private final StoreSnapshot file;
    private boolean recentlyRead;
    private boolean fullyRead;

    StoredCopy(StoreSnapshot file) {
      this.file = file;
    }
  }

  /// @param ids must be unpredictable, because whoever knows the ID of a copy can read it
  /// @param folder holds the copies
  public StoreRoute(
      RaftHandle raft,
      Proposer proposer,
      ReplicatedState state,
      SnapshotTaker snapshots,
      LongSupplier ids,
      Timers timers,
      Path folder) {
    this.raft = raft;
    this.proposer = proposer;
    this.state = state;
    this.snapshots = snapshots;
    this.ids = ids;
    this.timers = timers;
    this.disconnectWait = new DisconnectWait(timers);
    this.folder = folder;
  }

  /// Serves the route to those whom `access` admits.
  public void addTo(PeerServer server, StoreAccess access) {
    server.addHandler(
        "POST",
        PATH,
        call -> {
          CompletableFuture<HttpReply> reply = new CompletableFuture<>();
          serve(call, access, (status, body) -> reply.complete(reply(status, body)));
          return reply;
        });
  }

  private static HttpReply reply(int status, byte[] body) {
    return HttpReply.of(
        status, status == 200 ? "application/octet-stream" : "text/plain; charset=utf-8", body);
  }

  /// Handles one request. Never blocks.
  private void serve(HttpCall call, StoreAccess access, PeerCalls.ResponseCallback answer) {
    ByteBuffer request = ByteBuffer.wrap(call.body());
    if (request.remaining() < 2 * Long.BYTES) {
      refuse(answer, "error unmarshalling request");
      return;
    }
    long kind = request.getLong();
    long cluster = request.getLong();
    if (!access.admits(call.remote(), cluster)) {
      refuse(answer, "cluster ID mismatch");
    } else if (kind == TERM) {
      answer.done(200, numbers(raft.view().term()));
    } else if (kind == OPEN && state.membership().isReplica()) {
      // No CORRUPT alarm would show that its data differs.
      refuse(answer, "it is a replica");
    } else if (kind == OPEN) {
      disconnectWait.await(
          access::isAnyPeerDisconnected,
          () -> open(bytes -> access.copied(call.remote(), bytes), answer),
          () -> {
            access.denied(call.remote());
            refuse(answer, NOT_A_MEMBER);
          });
    } else if (request.remaining() == 2 * Long.BYTES) {
      long id = request.getLong();
      long offset = request.getLong();
      Thread.ofVirtual().name("store-for-peer").start(() -> read(id, offset, answer));
    } else {
      refuse(answer, "error unmarshalling request");
    }
  }

  private static void refuse(PeerCalls.ResponseCallback answer, String why) {
    answer.done(409, why.getBytes(StandardCharsets.UTF_8));
  }

  /// Proposes a request without effect first. Once it is applied, this member has applied all
  /// earlier entries, including any CORRUPT alarm for itself.
  private void open(LongConsumer onCopied, PeerCalls.ResponseCallback answer) {
    var _ =
        proposer.propose(
            InternalRaftRequest.ALARM_FIELD_NUMBER,
            AlarmRequest.getDefaultInstance(),
            result -> {
              if (result instanceof ApplyResult.Refused(var why)) {
                refuse(answer, why.text());
              } else if (isCorrupt()) {
                refuse(answer, "it is corrupt itself");
              } else {
                copy(onCopied, answer);
              }
            });
  }

  private boolean isCorrupt() {
    return state.alarms().isActive(state.membership().self(), AlarmType.CORRUPT);
  }

  private void copy(LongConsumer onCopied, PeerCalls.ResponseCallback answer) {
    var _ =
        snapshots
            .take()
            .thenApplyAsync(
                taken -> {
                  evict();
                  return StoreSnapshot.writeForPeer(folder, taken, state.backend());
                },
                task -> Thread.ofPlatform().daemon().name("store-for-peer").start(task))
            .whenComplete(
                (written, failure) -> {
                  if (written == null) {
                    refuse(answer, String.valueOf(failure));
                    return;
                  }
                  onCopied.accept(written.bytes());
                  answer.done(
                      200,
                      numbers(
                          keep(written),
                          written.bytes(),
                          state.membership().clusterId(),
                          written.metadata().index(),
                          written.metadata().term()));
                });
  }

  private synchronized void evict() {
    List.copyOf(copies.entrySet()).stream()
        .filter(copy -> copy.getValue().fullyRead)
        .forEach(copy -> delete(copy.getKey()));
    if (copies.size() == MAX_COPIES) {
      delete(copies.firstEntry().getKey());
    }
  }

  private synchronized long keep(StoreSnapshot written) {
    // Another request may have added a copy in the meantime.
    evict();
    long id = ids.getAsLong();
    copies.put(id, new StoredCopy(written));
    scheduleExpiry(id);
    return id;
  }

  private void scheduleExpiry(long id) {
    var _ = timers.after(KEEP_NANOS, () -> expireIfIdle(id));
  }

  private synchronized void expireIfIdle(long id) {
    StoredCopy copy = copies.get(id);
    if (copy != null && copy.recentlyRead) {
      copy.recentlyRead = false;
      scheduleExpiry(id);
    } else {
      delete(id);
    }
  }

  private synchronized void delete(long id) {
    StoredCopy copy = copies.remove(id);
    if (copy != null) {
      copy.file.close();
    }
  }

  private synchronized void read(long id, long offset, PeerCalls.ResponseCallback answer) {
    StoredCopy copy = copies.get(id);
    if (copy == null) {
      refuse(answer, "the copy is gone");
      return;
    }
    try {
      byte[] part = copy.file.read(offset, PART_BYTES);
      copies.putLast(id, copy);
      copy.recentlyRead = true;
      copy.fullyRead = offset + part.length >= copy.file.bytes();
      answer.done(200, part);
    } catch (IOException | StorageException e) {
      refuse(answer, e.toString());
    }
  }

  private static byte[] numbers(long... numbers) {
    ByteBuffer out = ByteBuffer.allocate(Long.BYTES * numbers.length);
    out.asLongBuffer().put(numbers);
    return out.array();
  }
}
