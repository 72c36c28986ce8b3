package dev.etcdj.server.observability.history;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.server.observability.history.HistoryFile.Slot;
import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps the latest periods in memory, and has another thread copy them to the [HistoryFile]. No
/// method waits for the disk. What could not be written is written with the next change.
/// Thread-safe.
public final class HistoryRing {
  private static final Logger LOG = LoggerFactory.getLogger(HistoryRing.class);

  private final HistoryFile file;
  private final Executor writer;

  /// By sequence.
  @GuardedBy("this")
  private final NavigableMap<Long, Slot> slots = new TreeMap<>();

  /// A part of `slots`.
  @GuardedBy("this")
  private final NavigableMap<Long, Slot> unwritten = new TreeMap<>();

  @GuardedBy("this")
  private boolean loaded;

  @GuardedBy("this")
  private String error = "";

  /// The writer's task that has not begun yet. There is at most one.
  @GuardedBy("this")
  private @Nullable CompletableFuture<Void> queued;

  /// @param writer has one thread, which may block for ever
  public HistoryRing(HistoryFile file, Executor writer) {
    this.file = file;
    this.writer = writer;
  }

  /// Whether the first [#flush] has read the file, or has failed to.
  synchronized boolean isLoaded() {
    return loaded;
  }

  /// Returns the slots, the oldest first.
  synchronized List<Slot> slots() {
    return List.copyOf(slots.values());
  }

  /// Adds a slot or replaces the newest. A full ring drops the oldest.
  synchronized void put(Slot slot) {
    slots.put(slot.sequence(), slot);
    unwritten.put(slot.sequence(), slot);
    slots.headMap(slot.sequence() - HistoryFile.SLOTS, true).clear();
    unwritten.headMap(slot.sequence() - HistoryFile.SLOTS, true).clear();
  }

  /// Returns why the file is behind; empty if it is not.
  synchronized String error() {
    return error.isEmpty() && unwritten.size() > 2 ? "the disk has not finished a write" : error;
  }

  /// Has the writer read the file, the first time, and write what has changed.
  ///
  /// @return completes when the writer has done so, or has failed
  public synchronized CompletableFuture<Void> flush() {
    if (queued != null) {
      return queued;
    }
    CompletableFuture<Void> done = new CompletableFuture<>();
    queued = done;
    try {
      writer.execute(() -> transfer(done));
    } catch (RejectedExecutionException noThread) {
      queued = null;
      done.complete(null);
    }
    return done;
  }

  /// Keeps a writer that is late from touching the directory of a member that has stopped.
  public synchronized void discardUnwritten() {
    unwritten.clear();
  }

  private void transfer(CompletableFuture<Void> done) {
    synchronized (this) {
      queued = null;
    }
    try {
      if (!isLoaded()) {
        load();
      }
      for (Slot slot = nextUnwritten(); slot != null; slot = nextUnwritten()) {
        file.write(slot);
        written(slot);
      }
    } catch (IOException | RuntimeException e) {
      if (failed(e)) {
        LOG.atWarn()
            .addKeyValue("path", file.path())
            .addKeyValue("error", e.toString())
            .log("cannot use the history file; the history is kept in memory");
      }
    } finally {
      done.complete(null);
    }
  }

  private void load() throws IOException {
    List<Slot> stored = file.read();
    synchronized (this) {
      stored.forEach(this::put);
      unwritten.clear();
      loaded = true;
    }
  }

  private synchronized @Nullable Slot nextUnwritten() {
    return unwritten.isEmpty() ? null : unwritten.firstEntry().getValue();
  }

  private synchronized void written(Slot slot) {
    unwritten.remove(slot.sequence(), slot);
    error = "";
  }

  /// @return whether it is the first failure since the last write
  private synchronized boolean failed(Exception cause) {
    boolean first = error.isEmpty();
    error = cause.toString();
    loaded = true;
    return first;
  }
}
