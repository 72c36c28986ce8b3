package dev.etcdj.server.durable.snapshot;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.mvcc.backend.BulkIo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: what waits for a slow receiver never takes the last room of the member's disk.
class SpoolTest {
  @Test
  void theFileStopsBeforeTheDiskIsFull(@TempDir Path folder) throws IOException {
    AtomicLong free = new AtomicLong(Spool.SPARED_BYTES + BulkIo.SLICE_BYTES);
    Spool spool = new Spool(folder.resolve("rest"), free::get, 0);
    // Two fit into memory.
    for (int i = 0; i < 3; i++) {
      spool.write(ByteBuffer.allocate(BulkIo.SLICE_BYTES));
    }
    free.addAndGet(-BulkIo.SLICE_BYTES);
    IOException full = assertThrows(IOException.class, () -> spool.write(ByteBuffer.allocate(1)));
    assertTrue(String.valueOf(full.getMessage()).contains("no room"));
    spool.end(full);
    spool.release();
  }
}
