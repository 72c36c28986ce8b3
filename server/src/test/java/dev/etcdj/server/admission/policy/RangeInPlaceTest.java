package dev.etcdj.server.admission.policy;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.core.pipeline.RecordingCall;
import dev.etcdj.core.pipeline.StoreRead;
import dev.etcdj.core.statemachine.wire.PagedReplies;
import dev.etcdj.core.statemachine.wire.Replies;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.LeaseAttachments;
import dev.etcdj.mvcc.RangeView;
import dev.etcdj.mvcc.TxnView;
import dev.etcdj.mvcc.WriteTxn;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.mvcc.txn.Txn;
import dev.etcdj.mvcc.txn.TxnOp;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.admission.Flow;
import dev.etcdj.server.admission.MemoryQueue;
import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.server.api.grpc.GrpcBytes;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantees that a reply written from the store's file is, byte for byte, the one made of copies,
/// for replies of one transport buffer and of many; also when another store takes over the file
/// between reading and writing, and that a client that went away leaves nothing open. The real
/// file, with room for few readers.
class RangeInPlaceTest {
  private static final int MAX_READERS = 6;
  private static final byte[] HEADER = {8, 1};
  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  @TempDir Path directory;
  private LmdbBackend backend;
  private KvStore store;

  @BeforeEach
  void open() {
    backend =
        LmdbBackend.open(
            directory,
            new LmdbOptions(1L << 30, MAX_READERS),
            BackendOptions.of(() -> 0, () -> {}));
    LeaseAttachments noLeases =
        new LeaseAttachments() {
          @Override
          public boolean exists(long lease) {
            return false;
          }

          @Override
          public void attach(ByteString key, long lease) {}

          @Override
          public long leaseOf(ByteString key) {
            return 0;
          }
        };
    store =
        KvStore.open(
            backend,
            noLeases,
            (_, _) -> {},
            new KvStore.Options(100, 1_000_000, () -> 0, () -> {}));
  }

  @AfterEach
  void close() {
    backend.close();
  }

  private void put(int keys, int mostBytes, Random random) {
    for (int i = 0; i < keys; i++) {
      byte[] value = new byte[random.nextInt(mostBytes)];
      random.nextBytes(value);
      WriteTxn write = store.beginWrite();
      var _ =
          write.put(
              new TxnOp.Put(
                  ByteString.copyFromUtf8("key" + random.nextInt(keys)),
                  ByteString.copyFrom(value),
                  0,
                  false,
                  false,
                  false));
      var _ = write.commit();
    }
  }

  private void sync() {
    var done = backend.commit();
    while (!done.isDone()) {
      backend.doWork();
    }
  }

  private static RangeQuery query(long limit) {
    return RangeQuery.of(ALL, ALL).withLimit(limit);
  }

  private byte[] copied(RangeQuery query) {
    return GrpcBytes.drain(new Replies.Range(HEADER, store.range(query)));
  }

  @Test
  void bytesAreThoseOfTheCopyingReply() {
    Random random = new Random(3);
    put(900, 20_000, random);
    sync();
    put(100, 10_000, random);
    put(3, 1_000_000, random);
    for (int limit : new int[] {0, 1, 3, 50, 299}) {
      byte[] expected = copied(query(limit));
      try (RangeView range = store.openRange(query(limit), Long.MAX_VALUE)) {
        assertArrayEquals(expected, GrpcBytes.drain(new Replies.RangeInPlace(HEADER, range)));
        assertArrayEquals(expected, GrpcBytes.read(new Replies.RangeInPlace(HEADER, range)));
      }
    }
    assertTrue(copied(query(0)).length > 2 << 20, "many transport buffers");
  }

  @Test
  void soAreThoseOfATransaction() {
    put(300, 20_000, new Random(6));
    sync();
    put(30, 20_000, new Random(7));
    List<TxnOp> ranges =
        List.of(
            new TxnOp.Range(query(0)),
            new TxnOp.Range(query(3).withRevision(100)),
            new TxnOp.Range(query(0).withKeysOnly(true)));
    Txn txn = new Txn(List.of(), ranges, List.of());
    byte[] expected =
        GrpcBytes.drain(new Replies.Txn(HEADER, store.readOnlyTxn(txn, Long.MAX_VALUE)));
    TxnView view = store.openTxn(txn, Long.MAX_VALUE);
    try (view) {
      assertArrayEquals(expected, GrpcBytes.drain(new Replies.Txn(HEADER, view)));
    }
    assertFalse(isReadable(view.ranges().getFirst()));
    assertEquals(0, backend.openViews());
  }

  private boolean isSmall(RangeQuery query, boolean cold) {
    return ReadSize.isSmall(store, new StoreRead.OfRange(null, null, query), cold);
  }

  private boolean isSmall(List<TxnOp> ranges, boolean cold) {
    Txn txn = new Txn(List.of(), ranges, List.of());
    return ReadSize.isSmall(store, new StoreRead.OfTxn(null, null, txn), cold);
  }

  @Test
  void manySmallRangesMakeABigTransaction() {
    put(300, 100, new Random(8));
    TxnOp page = new TxnOp.Range(query(100));
    assertTrue(isSmall(List.of(page, page), false));
    assertFalse(isSmall(Collections.nCopies(20, page), false));
  }

  @Test
  void anEventLoopReadsOnlyAFewValuesOfAStoreThatMayBeCold() {
    put(300, 100, new Random(8));
    assertTrue(isSmall(query(100), false));
    assertFalse(isSmall(query(100), true));
    assertTrue(isSmall(query(1), true));
    assertTrue(isSmall(query(0).withCountOnly(true), true));
  }

  @Test
  void anotherStoreTakesOverBetweenReadingAndWriting() {
    put(200, 20_000, new Random(4));
    sync();
    long revision = store.revision();
    byte[] expected = copied(query(0));
    try (RangeView range = store.openRange(query(0), Long.MAX_VALUE)) {
      store.close();
      for (int round = 0; round < 5; round++) {
        WriteBatch unit = backend.begin();
        for (long main = 2; main <= revision; main++) {
          unit.put(Bucket.KEY, RevisionKey.encode(main, 0, false), new byte[9_000]);
        }
        unit.publish();
        sync();
      }
      assertArrayEquals(expected, GrpcBytes.drain(new Replies.RangeInPlace(HEADER, range)));
    }
  }

  /// More reads than the file has room for readers, each ended by its client at another moment.
  @Test
  void clientsThatGoAwayLeaveNothingOpen() {
    put(50, 1_000, new Random(5));
    sync();
    Queue<Runnable> tasks = new ArrayDeque<>();
    BigReads reads =
        new BigReads(
            new BigReads.Limits(10, 1 << 30, null),
            new MemoryQueue(new MemoryPool(8, 8), MemoryPool.Use.LARGE_READS, () -> 0),
            MemoryQueue.ofSlots(1),
            tasks::add);
    for (int i = 0; i < 20 * MAX_READERS; i++) {
      boolean cancelsWhileRead = i % 2 == 0;
      List<WireMessage> sent = new ArrayList<>();
      RecordingCall<RangeRequest> call =
          new RecordingCall<>(1, RangeRequest.getDefaultInstance(), sent);
      AtomicReference<RangeView> opened = new AtomicReference<>();
      reads.submit(
          call,
          Flow.NONE,
          send -> {
            try (RangeView range = store.openRange(query(0), Long.MAX_VALUE)) {
              opened.set(range);
              if (cancelsWhileRead) {
                call.end();
              }
              send.accept(new Replies.RangeInPlace(HEADER, range));
            }
          },
          () -> PagedReplies.range(HEADER, store.pageRange(query(0), Long.MAX_VALUE)));
      while (!tasks.isEmpty()) {
        tasks.remove().run();
      }
      assertFalse(isReadable(opened.get()), "open when its answer was on its way");
      assertEquals(cancelsWhileRead ? 0 : 1, sent.size());
      call.end();
    }
  }

  private static boolean isReadable(RangeView range) {
    try {
      return range.keyValue(0).hasRemaining();
    } catch (IllegalStateException closed) {
      return false;
    }
  }
}
