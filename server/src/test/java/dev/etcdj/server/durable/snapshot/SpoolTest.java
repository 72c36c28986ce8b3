package dev.etcdj.server.durable.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.mvcc.backend.BulkIo;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: what waits for a slow receiver never takes the last room of the member's disk.
class SpoolTest {
  @Test
  void theFileStopsBeforeTheDiskIsFull(@TempDir Path folder) throws IOException {
    AtomicLong free = new AtomicLong(SpoolFile.SPARED_BYTES + BulkIo.SLICE_BYTES);
    Spool spool = new Spool(folder, free::get, 0, () -> true);
    // Four fit into memory.
    for (int i = 0; i < 5; i++) {
      spool.write(ByteBuffer.allocate(BulkIo.SLICE_BYTES));
    }
    free.addAndGet(-BulkIo.SLICE_BYTES);
    IOException full = assertThrows(IOException.class, () -> spool.write(ByteBuffer.allocate(1)));
    assertTrue(String.valueOf(full.getMessage()).contains("no room"));
    spool.end(full);
    spool.release();
  }

  /// A missing folder shows that the disk is not used.
  @Test
  void aSlowReaderSetsThePaceWhileNoCompactionWaits(@TempDir Path folder) throws Exception {
    CountDownLatch writerWaits = new CountDownLatch(1);
    BooleanSupplier isUrgent =
        () -> {
          writerWaits.countDown();
          return false;
        };
    Spool spool = new Spool(folder.resolve("missing"), () -> 0, 0, isUrgent);
    ByteArrayOutputStream read = new ByteArrayOutputStream();
    try (ExecutorService reader = Executors.newSingleThreadExecutor()) {
      Future<?> done =
          reader.submit(
              () -> {
                writerWaits.await();
                spool.transferTo(read);
                return null;
              });
      try {
        for (int i = 0; i < 8; i++) {
          spool.write(ByteBuffer.allocate(BulkIo.SLICE_BYTES));
        }
      } finally {
        writerWaits.countDown();
        spool.complete();
      }
      done.get();
    }
    assertEquals(8 * BulkIo.SLICE_BYTES, read.size());
  }
}
