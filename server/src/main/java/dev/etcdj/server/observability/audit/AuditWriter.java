package dev.etcdj.server.observability.audit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.server.observability.logging.RotatingFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Writes lines to a file on its own thread. A line that finds the queue full, or whose write
/// fails, is dropped and counted. Thread-safe.
final class AuditWriter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AuditWriter.class);

  /// How long a shutdown waits for the file.
  private static final Duration CLOSE_WAIT = Duration.ofSeconds(1);

  /// The pause after a write, so that a busy member does not wake the thread for every line.
  private static final long PAUSE_MILLIS = 5;

  private final RotatingFile file;
  private final long maxBytes;
  private final LongFunction<byte[]> gapLine;
  private final Thread thread = Thread.ofPlatform().daemon().name("audit-log").unstarted(this::run);

  @GuardedBy("this")
  private List<byte[]> queue = new ArrayList<>();

  /// The size of the lines that are queued or being written.
  @GuardedBy("this")
  private long pendingBytes;

  @GuardedBy("this")
  private long pendingLines;

  @GuardedBy("this")
  private long written;

  @GuardedBy("this")
  private long dropped;

  /// Whether the thread waits for a line.
  @GuardedBy("this")
  private boolean idle;

  @GuardedBy("this")
  private boolean closed;

  // Owned by the thread.
  private long reportedDrops;
  private boolean failing;

  /// @param memoryBytes for the queue and for the copy of it that is being written
  /// @param gapLine builds the line that tells how many lines are missing
  AuditWriter(RotatingFile file, long memoryBytes, LongFunction<byte[]> gapLine) {
    this.file = file;
    this.maxBytes = memoryBytes / 2;
    this.gapLine = gapLine;
  }

  void start() {
    thread.start();
  }

  /// Queues a line. An empty queue takes a line of any size.
  ///
  /// @param lowPriority whether the line must leave half of the queue to the others
  synchronized void add(byte[] line, boolean lowPriority) {
    long limit = lowPriority ? maxBytes / 2 : maxBytes;
    if (closed || (pendingBytes > 0 && pendingBytes + line.length > limit)) {
      dropped++;
      return;
    }
    queue.add(line);
    pendingBytes += line.length;
    pendingLines++;
    if (idle || pendingBytes > maxBytes / 4) {
      notifyAll();
    }
  }

  synchronized long written() {
    return written;
  }

  synchronized long dropped() {
    return dropped;
  }

  private void run() {
    try (file) {
      // This creates the file, so that a wrong path shows before the first change.
      write(List.of());
      for (List<byte[]> lines = take(); lines != null; lines = take()) {
        write(lines);
      }
    } catch (IOException e) {
      LOG.atWarn().addKeyValue("error", e.toString()).log("failed to close the audit log");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// @return null when the writer is closed and nothing is left to write
  @SuppressWarnings("WaitNotInLoop") // The pause may end early.
  private synchronized @Nullable List<byte[]> take() throws InterruptedException {
    if (!closed && pendingBytes <= maxBytes / 4) {
      wait(PAUSE_MILLIS);
    }
    while (queue.isEmpty() && (failing || dropped == reportedDrops)) {
      if (closed) {
        return null;
      }
      idle = true;
      wait();
    }
    idle = false;
    List<byte[]> lines = queue;
    queue = new ArrayList<>();
    return lines;
  }

  private void write(List<byte[]> lines) {
    int bytes = lines.stream().mapToInt(line -> line.length).sum();
    ByteArrayOutputStream batch = new ByteArrayOutputStream(bytes);
    lines.forEach(batch::writeBytes);
    long drops = dropped();
    if (drops > reportedDrops) {
      batch.writeBytes(gapLine.apply(drops - reportedDrops));
    }
    try {
      file.append(batch.toByteArray());
      reportedDrops = drops;
      failing = false;
    } catch (IOException e) {
      if (!failing) {
        LOG.atWarn().addKeyValue("error", e.toString()).log("failed to write the audit log");
      }
      failing = true;
    }
    synchronized (this) {
      pendingBytes -= bytes;
      pendingLines -= lines.size();
      if (failing) {
        dropped += lines.size();
      } else {
        written += lines.size();
      }
    }
  }

  /// Writes what is queued, unless the file blocks for longer than a second.
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      notifyAll();
    }
    try {
      if (thread.isAlive() && !thread.join(CLOSE_WAIT)) {
        LOG.atWarn()
            .addKeyValue("lines", pendingLines())
            .log("the audit log is blocked; stopping without its last lines");
        thread.interrupt();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized long pendingLines() {
    return pendingLines;
  }
}
