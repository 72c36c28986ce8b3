package dev.etcdj.server.api.service;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.CodedOutputStream;
import dev.etcdj.mvcc.CompactionHold;
import dev.etcdj.mvcc.backend.BulkIo;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.WireMessage;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Lets a response that is read in pages outlast a compaction. The compaction waits while the
/// response is copied to an unnamed file, from which its client then continues.
///
/// The files take at most a quarter of the disk's free space. Without a file the compaction waits
/// for a minute, and then the call fails as compacted. Thread-safe.
final class ListSpool {
  private static final Logger LOG = LoggerFactory.getLogger(ListSpool.class);
  private static final Duration POLL = Duration.ofMillis(250);
  private static final int MAX_POLLS = 240;
  private static final int BUFFER_BYTES = 32 << 10;

  /// They come from the descriptors that the member keeps for itself.
  private static final int MAX_FILES = 32;

  private final @Nullable Path folder;
  private final Semaphore files = new Semaphore(MAX_FILES);

  /// One copy at a time, because the WAL may share the disk.
  private final Semaphore writer = new Semaphore(1);

  private final AtomicLong fileBytes = new AtomicLong();

  /// @param folder null if no file may be made
  ListSpool(@Nullable Path folder) {
    this.folder = folder;
  }

  /// Hands `pages` to `send`, which may block for long, and closes `hold`.
  void send(WireMessage pages, CompactionHold hold, Consumer<WireMessage> send) {
    Response response = new Response(pages, hold);
    try (hold) {
      Thread.ofVirtual().name("list-spool").start(response::watchCompaction);
      send.accept(response);
    } finally {
      response.sent.countDown();
    }
  }

  private final class Response implements WireMessage {
    private final WireMessage pages;
    private final CompactionHold hold;
    private final CountDownLatch sent = new CountDownLatch(1);

    /// The whole response. Set before the hold is closed, and read by the sender.
    private volatile @Nullable FileChannel copy;

    Response(WireMessage pages, CompactionHold hold) {
      this.pages = pages;
      this.hold = hold;
    }

    @Override
    public int serializedSize() {
      return pages.serializedSize();
    }

    @Override
    public long keyCount() {
      return pages.keyCount();
    }

    @Override
    public void writeTo(CodedOutputStream out) throws IOException {
      int start = out.getTotalBytesWritten();
      try {
        pages.writeTo(out);
      } catch (EtcdException failure) {
        FileChannel file = copy;
        if (file == null || !failure.text().equals(RpcError.COMPACTED.text())) {
          throw failure;
        }
        file.position(out.getTotalBytesWritten() - (long) start);
        ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
        while (file.read(buffer.clear()) > 0) {
          out.writeRawBytes(buffer.array(), 0, buffer.position());
        }
      }
    }

    /// The first poll that finds a compaction only waits, because a fast client is soon done.
    private void watchCompaction() {
      boolean mayCopy = true;
      int polls = 0;
      while (polls < MAX_POLLS && !Uninterruptibles.awaitUninterruptibly(sent, POLL)) {
        if (hold.delaysCompaction() && ++polls > 1 && mayCopy && folder != null) {
          mayCopy = !tryCopy(folder);
        }
      }
      hold.close();
    }

    /// Makes the copy, and keeps it until the response is sent.
    ///
    /// @return false if a limit was reached
    private boolean tryCopy(Path in) {
      if (!files.tryAcquire()) {
        return false;
      }
      try {
        if (fileBytes.addAndGet(serializedSize()) > in.toFile().getUsableSpace() / 4) {
          return false;
        }
        Path path = in.resolve("tmp-list-" + Thread.currentThread().threadId());
        try (FileChannel file = FileChannel.open(path, CREATE_NEW, READ, WRITE, DELETE_ON_CLOSE)) {
          fill(file);
          copy = file;
          hold.close();
          Uninterruptibles.awaitUninterruptibly(sent);
        }
      } catch (IOException | RuntimeException failure) {
        if (sent.getCount() > 0) {
          LOG.atWarn()
              .addKeyValue("error", failure.getMessage())
              .log("failed to keep a slow client's response on disk; a compaction waits for it");
        }
      } finally {
        fileBytes.addAndGet(-serializedSize());
        files.release();
      }
      return true;
    }

    private void fill(FileChannel file) throws IOException {
      writer.acquireUninterruptibly();
      try {
        CodedOutputStream out = CodedOutputStream.newInstance(new Synced(file), BUFFER_BYTES);
        pages.writeTo(out);
        out.flush();
      } finally {
        writer.release();
      }
    }
  }

  /// Syncs in small steps, so that no large write-back holds up the WAL.
  private static final class Synced extends OutputStream {
    private final FileChannel file;
    private long unsyncedBytes;

    Synced(FileChannel file) {
      this.file = file;
    }

    @Override
    public void write(int one) throws IOException {
      write(new byte[] {(byte) one}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
      for (int done = 0; done < length; ) {
        done +=
            file.write(ByteBuffer.wrap(bytes, from + done, Math.min(BUFFER_BYTES, length - done)));
      }
      unsyncedBytes += length;
      if (unsyncedBytes >= BulkIo.SLICE_BYTES) {
        unsyncedBytes = 0;
        file.force(false);
        // Other lists may be waiting for this thread's carrier.
        Thread.yield();
      }
    }
  }
}
