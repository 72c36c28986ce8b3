package dev.etcdj.server.durable.snapshot;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.CodedOutputStream;
import dev.etcdj.mvcc.CompactionHold;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.WireMessage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Lets a response that is read in pages outlast a compaction. The compaction waits while the
/// response is copied to a [SpoolFile], from which its client then continues.
///
/// The files take at most a quarter of the disk's free space. Without a file the compaction waits
/// for a minute, and then the call fails as compacted. Thread-safe.
public final class ListSpool {
  private static final Logger LOG = LoggerFactory.getLogger(ListSpool.class);
  private static final Duration POLL = Duration.ofMillis(250);
  private static final int MAX_POLLS = 240;
  private static final int BUFFER_BYTES = 32 << 10;

  /// They come from the descriptors that the member keeps for itself.
  private static final int MAX_FILES = 32;

  private final @Nullable Path folder;
  private final BiPredicate<String, Runnable> threads;

  /// The thread `list-spool` runs while there are any. It makes one copy at a time, because the WAL
  /// may share the disk.
  @GuardedBy("this")
  private final Set<Response> responses = new HashSet<>();

  // Of that thread.
  private int files;
  private long fileBytes;

  /// @param folder null if no file may be made
  /// @param threads starts a thread with a name, and returns false if it cannot
  public ListSpool(@Nullable Path folder, BiPredicate<String, Runnable> threads) {
    this.threads = threads;
    this.folder = folder;
  }

  /// Hands `pages` to `send`, which may block for long, and closes `hold`.
  public void send(WireMessage pages, CompactionHold hold, Consumer<WireMessage> send) {
    Response response = new Response(pages, hold);
    try (hold) {
      add(response);
      send.accept(response);
    } finally {
      response.sent = true;
    }
  }

  private synchronized void add(Response response) {
    if (!responses.isEmpty() || threads.test("list-spool", this::pollAll)) {
      responses.add(response);
    } else {
      // Nothing would end the hold of a client that stalls.
      response.hold.close();
    }
  }

  private void pollAll() {
    List<Response> sent = List.of();
    for (List<Response> open = without(sent); !open.isEmpty(); open = without(sent)) {
      Uninterruptibles.sleepUninterruptibly(POLL);
      open.forEach(Response::poll);
      sent = open.stream().filter(each -> each.sent).toList();
      sent.forEach(Response::deleteFile);
    }
  }

  /// Forgets `sent`, and returns the other responses.
  private synchronized List<Response> without(List<Response> sent) {
    sent.forEach(responses::remove);
    return List.copyOf(responses);
  }

  private final class Response implements WireMessage {
    private final WireMessage pages;
    private final CompactionHold hold;
    private int polls;
    private boolean triedCopy;
    private @Nullable SpoolFile opened;

    /// Set by the sender, read by `list-spool`.
    private volatile boolean sent;

    /// The whole response. Set before the hold is closed, and read by the sender.
    private volatile @Nullable SpoolFile copy;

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
        SpoolFile file = copy;
        if (file == null || !failure.text().equals(RpcError.COMPACTED.text())) {
          throw failure;
        }
        byte[] buffer = new byte[BUFFER_BYTES];
        for (int at = out.getTotalBytesWritten() - start; at < serializedSize(); ) {
          int bytes = Math.min(buffer.length, serializedSize() - at);
          file.read(at, buffer, bytes);
          out.writeRawBytes(buffer, 0, bytes);
          at += bytes;
        }
      }
    }

    /// The first poll that finds a compaction only waits, because a fast client is soon done.
    private void poll() {
      if (sent || !hold.delaysCompaction() || ++polls == 1) {
        return;
      }
      if (polls > MAX_POLLS) {
        hold.close();
      } else if (!triedCopy
          && folder != null
          && files < MAX_FILES
          && fileBytes + serializedSize() <= SpoolFile.usableBytes(folder) / 4) {
        triedCopy = true;
        copyTo(folder);
      }
    }

    private void copyTo(Path directory) {
      try {
        SpoolFile file = new SpoolFile(directory);
        opened = file;
        files++;
        fileBytes += serializedSize();
        CodedOutputStream out = CodedOutputStream.newInstance(file, BUFFER_BYTES);
        pages.writeTo(out);
        out.flush();
        copy = file;
        hold.close();
      } catch (IOException | RuntimeException failure) {
        deleteFile();
        if (!sent) {
          LOG.atWarn()
              .addKeyValue("error", failure.getMessage())
              .log("failed to keep a slow client's response on disk; a compaction waits for it");
        }
      }
    }

    private void deleteFile() {
      if (opened != null) {
        opened.close();
        opened = null;
        files--;
        fileBytes -= serializedSize();
      }
    }
  }
}
