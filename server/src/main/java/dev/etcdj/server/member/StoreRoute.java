package dev.etcdj.server.member;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.server.cluster.peer.PeerCalls;
import dev.etcdj.server.durable.snapshot.StoreSnapshot;
import dev.etcdj.server.member.replica.Replica;
import dev.etcdj.server.membership.Membership;
import dev.etcdj.server.statemachine.state.ApplyResult;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/// Gives a copy of this member's store to another member that begins anew (`Refetch`), and tells it
/// the term. Numbers of 8 bytes, big-endian:
///
/// ```
/// request: 0, cluster or 0                → term
///          1, cluster or 0                → copy, its bytes, cluster, index, term
///          2, cluster, copy, offset       → contents from there on, 1 MiB at most
/// ```
///
/// A copy is kept until a minute or two after a part of it was last read. A new one takes the place
/// of those that were read to their end, and among [#MAX_COPIES] of the least recently read.
final class StoreRoute {
  static final String PATH = "/members/store";
  static final int TERM = 0;
  static final int OPEN = 1;
  static final int READ = 2;
  static final int PART_BYTES = 1 << 20;
  private static final long KEEP_NANOS = 60_000_000_000L;

  /// As many members of seven can begin anew at once. Each copy is a file as large as the store.
  private static final int MAX_COPIES = 3;

  private final Replica replica;
  private final Path folder;

  /// By id; first the one that was not read for the longest time.
  @GuardedBy("this")
  private final SequencedMap<Long, Kept> copies = new LinkedHashMap<>();

  /// A copy that a member may be reading.
  private static final class Kept {
    private final StoreSnapshot file;
    private boolean readLately;
    private boolean readToItsEnd;

    Kept(StoreSnapshot file) {
      this.file = file;
    }
  }

  /// @param folder for the copy
  StoreRoute(Replica replica, Path folder) {
    this.replica = replica;
    this.folder = folder;
  }

  void serve(byte[] body, PeerCalls.Answer answer) {
    ByteBuffer request = ByteBuffer.wrap(body);
    Membership membership = replica.membership();
    if (request.remaining() < 2 * Long.BYTES) {
      refuse(answer, "error unmarshalling request");
      return;
    }
    long kind = request.getLong();
    long cluster = request.getLong();
    if (cluster != 0 && cluster != membership.clusterId()) {
      refuse(answer, "cluster ID mismatch");
    } else if (kind == TERM) {
      answer.done(200, numbers(replica.raft().view().term()));
    } else if (kind == OPEN) {
      open(answer);
    } else if (request.remaining() == 2 * Long.BYTES) {
      long id = request.getLong();
      long offset = request.getLong();
      Thread.ofVirtual().name("store-for-peer").start(() -> read(id, offset, answer));
    } else {
      refuse(answer, "error unmarshalling request");
    }
  }

  private static void refuse(PeerCalls.Answer answer, String why) {
    answer.done(409, why.getBytes(StandardCharsets.UTF_8));
  }

  /// A request that changes nothing goes through the log first: when it is applied here, so is all
  /// that the leader had before, an alarm for this member included.
  private void open(PeerCalls.Answer answer) {
    var _ =
        replica
            .proposer()
            .propose(
                InternalRaftRequest.ALARM_FIELD_NUMBER,
                AlarmRequest.getDefaultInstance(),
                result -> {
                  if (result instanceof ApplyResult.Refused(var why)) {
                    refuse(answer, why.text());
                  } else if (isCorrupt()) {
                    refuse(answer, "it is corrupt itself");
                  } else {
                    copy(answer);
                  }
                });
  }

  private boolean isCorrupt() {
    return replica.state().alarms().isActive(replica.membership().self(), AlarmType.CORRUPT);
  }

  private void copy(PeerCalls.Answer answer) {
    var _ =
        replica
            .snapshots()
            .take()
            .thenApplyAsync(
                taken -> {
                  makeRoom();
                  return StoreSnapshot.write(folder, taken.metadata(), taken.view());
                },
                task -> Thread.ofVirtual().name("store-for-peer").start(task))
            .whenComplete(
                (written, failure) -> {
                  if (written == null) {
                    refuse(answer, String.valueOf(failure));
                    return;
                  }
                  answer.done(
                      200,
                      numbers(
                          keep(written),
                          written.bytes(),
                          replica.membership().clusterId(),
                          written.metadata().index(),
                          written.metadata().term()));
                });
  }

  private synchronized void makeRoom() {
    List.copyOf(copies.entrySet()).stream()
        .filter(copy -> copy.getValue().readToItsEnd)
        .forEach(copy -> forget(copy.getKey()));
    if (copies.size() == MAX_COPIES) {
      forget(copies.firstEntry().getKey());
    }
  }

  private synchronized long keep(StoreSnapshot written) {
    // Another may have been written meanwhile.
    makeRoom();
    long id = replica.ids().next();
    copies.put(id, new Kept(written));
    forgetUnlessRead(id);
    return id;
  }

  private void forgetUnlessRead(long id) {
    var _ = replica.timers().after(KEEP_NANOS, () -> look(id));
  }

  private synchronized void look(long id) {
    Kept copy = copies.get(id);
    if (copy != null && copy.readLately) {
      copy.readLately = false;
      forgetUnlessRead(id);
    } else {
      forget(id);
    }
  }

  private synchronized void forget(long id) {
    Kept copy = copies.remove(id);
    if (copy != null) {
      copy.file.close();
    }
  }

  private synchronized void read(long id, long offset, PeerCalls.Answer answer) {
    Kept copy = copies.get(id);
    if (copy == null) {
      refuse(answer, "the copy is gone");
      return;
    }
    try {
      byte[] part = copy.file.read(offset, PART_BYTES);
      copies.putLast(id, copy);
      copy.readLately = true;
      copy.readToItsEnd = offset + part.length >= copy.file.bytes();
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
