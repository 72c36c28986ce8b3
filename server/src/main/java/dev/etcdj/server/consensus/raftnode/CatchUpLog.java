package dev.etcdj.server.consensus.raftnode;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.LogReader;
import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.server.durable.snapshot.EntryFile;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The log as raft reads it: the log in memory, and before it the applied entries that a leader
/// keeps in a temporary file for a follower that is far behind. A large store travels for longer
/// than the log in memory lasts, so without the file its receiver would need one snapshot after
/// another.
///
/// The raft loop never waits for the file. Entries that are still being read are reported as not
/// loaded, and raft asks again with the follower's next response. At a limit or after a failure all
/// kept entries are dropped, which to raft is a compaction: the follower gets a snapshot.
///
/// Invariant: the chunks are contiguous, and the last one ends where the log in memory begins.
@OwnedBy("raft-loop")
public final class CatchUpLog implements LogReader {
  private static final Logger LOG = LoggerFactory.getLogger(CatchUpLog.class);

  /// From this size of the store on, entries are kept for every follower that lags, because a
  /// snapshot costs more. The file may grow to this size, or to twice that of the store.
  static final long LARGE_STORE_BYTES = 1L << 30;

  private static final long MAX_CHUNK_BYTES = 1 << 20;
  private static final int READ_AHEAD_CHUNKS = 4;
  private static final int MAX_LOADED_CHUNKS = 3 * READ_AHEAD_CHUNKS;

  /// Entries of one term that are written and read together.
  private static final class Chunk {
    final long first;
    final long term;
    final long previousTerm;
    long bytes;

    /// Null while they are only in the file.
    @Nullable List<Entry> entries = new ArrayList<>();

    /// Null while the chunk still fills.
    @Nullable CompletableFuture<EntryFile.Extent> written;

    @Nullable CompletableFuture<List<Entry>> loaded;

    Chunk(long first, long term, long previousTerm) {
      this.first = first;
      this.term = term;
      this.previousTerm = previousTerm;
    }
  }

  private final MemoryLog memory;
  private final @Nullable Supplier<EntryFile> files;
  private final LongSupplier storeBytes;
  private final long memoryBytes;

  private final NavigableMap<Long, Chunk> chunks = new TreeMap<>();
  private final Deque<Chunk> writing = new ArrayDeque<>();
  private final Deque<Chunk> loaded = new ArrayDeque<>();
  private @Nullable EntryFile file;

  /// The index after the last kept entry.
  private long end;

  private long fileBytes;
  private long writingBytes;

  /// Raft takes the entries up to this index for compacted, wherever they are still kept.
  private long hiddenThrough;

  /// @param files makes an empty file; null if nothing is to be kept
  /// @param storeBytes the size of the store in use
  /// @param memoryBytes see [LogCompactor.Limits]; twice as much may wait to be written
  public CatchUpLog(
      MemoryLog memory,
      @Nullable Supplier<EntryFile> files,
      LongSupplier storeBytes,
      long memoryBytes) {
    this.memory = memory;
    this.files = files;
    this.storeBytes = storeBytes;
    this.memoryBytes = memoryBytes;
  }

  MemoryLog memory() {
    return memory;
  }

  long storeBytes() {
    return storeBytes.getAsLong();
  }

  boolean isStoreLarge() {
    return storeBytes() >= LARGE_STORE_BYTES;
  }

  /// Whether any entry is kept outside the log in memory.
  boolean keepsEntries() {
    if (file != null && end != memory.firstIndex()) {
      // A leader's snapshot has replaced the log.
      close();
    }
    return file != null;
  }

  /// Makes raft send a snapshot to a follower that lacks the entry at `index`.
  ///
  /// @param index at least [#firstIndex], and covered by the snapshot of the log in memory
  void hideThrough(long index) {
    hiddenThrough = index;
  }

  /// Compacts the log in memory through `index`, and keeps the entries from `needed` on.
  ///
  /// @param needed at least [#firstIndex]; `Long.MAX_VALUE` if no follower needs any
  void compact(long index, long needed) {
    release(needed);
    long from = keepsEntries() ? end : Math.max(needed, memory.firstIndex());
    if (files != null && from <= index) {
      EntryFile to = file == null ? begin(files, from) : file;
      for (Entry entry : Objects.requireNonNull(memory.entries(from, index + 1, Long.MAX_VALUE))) {
        keep(entry, to);
      }
    }
    memory.compact(index);
    if (fileBytes > Math.max(LARGE_STORE_BYTES, 2 * storeBytes.getAsLong())) {
      giveUp("they take more than twice the size of the store");
    } else if (writingBytes > 2 * memoryBytes + MAX_CHUNK_BYTES) {
      giveUp("the disk does not keep up");
    }
  }

  private EntryFile begin(Supplier<EntryFile> newFile, long from) {
    LOG.atInfo().addKeyValue("index", from).log("keeping log entries on disk for a slow follower");
    file = newFile.get();
    return file;
  }

  private void keep(Entry entry, EntryFile to) {
    Chunk last = chunks.isEmpty() ? null : chunks.lastEntry().getValue();
    long chunkBytes = Math.min(MAX_CHUNK_BYTES, memoryBytes / MAX_LOADED_CHUNKS);
    if (last == null || last.term != entry.term() || last.bytes >= chunkBytes) {
      if (last != null) {
        last.written = to.write(Objects.requireNonNull(last.entries));
        writing.add(last);
        writingBytes += last.bytes;
      }
      long previousTerm = ((Term) memory.term(entry.index() - 1)).term();
      last = new Chunk(entry.index(), entry.term(), previousTerm);
      chunks.put(last.first, last);
    }
    Objects.requireNonNull(last.entries).add(entry);
    last.bytes += entry.size();
    fileBytes += entry.size();
    end = entry.index() + 1;
  }

  /// Frees the memory of chunks that are written, and the file once no follower needs it.
  ///
  /// @param needed as for [#compact]
  void release(long needed) {
    if (keepsEntries() && needed >= end) {
      LOG.atInfo()
          .addKeyValue("bytes", fileBytes)
          .log("no follower needs the log entries on disk any more");
      close();
    }
    for (Chunk chunk = writing.peek(); chunk != null; chunk = writing.peek()) {
      var written = Objects.requireNonNull(chunk.written);
      if (!written.isDone() || hasFailed(written)) {
        return;
      }
      chunk.entries = null;
      writingBytes -= writing.remove().bytes;
    }
  }

  /// Gives up if the operation has failed.
  private boolean hasFailed(CompletableFuture<?> operation) {
    boolean failed = operation.isCompletedExceptionally();
    if (failed) {
      giveUp(String.valueOf(operation.exceptionNow().getMessage()));
    }
    return failed;
  }

  private void giveUp(String reason) {
    LOG.atWarn()
        .addKeyValue("bytes", fileBytes)
        .addKeyValue("reason", reason)
        .log("dropped the log entries on disk; the slow follower needs a snapshot");
    close();
  }

  /// Drops all kept entries and their file.
  public void close() {
    if (file != null) {
      file.close();
    }
    file = null;
    chunks.clear();
    writing.clear();
    loaded.clear();
    fileBytes = 0;
    writingBytes = 0;
  }

  @Override
  public @Nullable List<Entry> entries(long lo, long hi, long maxBytes) {
    if (lo <= hiddenThrough) {
      return null;
    }
    Chunk chunk = chunkOf(lo);
    if (chunk == null) {
      return memory.entries(lo, hi, maxBytes);
    }
    loadFrom(chunk);
    List<Entry> all = chunk.entries;
    if (all == null) {
      var reading = Objects.requireNonNull(chunk.loaded);
      if (hasFailed(reading)) {
        return null;
      }
      if (reading.state() != CompletableFuture.State.SUCCESS) {
        return List.of();
      }
      all = reading.resultNow();
    }
    int from = (int) (lo - chunk.first);
    int limit = (int) Math.min(all.size(), hi - chunk.first);
    int to = from + 1;
    for (long bytes = all.get(from).size(); to < limit; to++) {
      bytes += all.get(to).size();
      if (bytes > maxBytes) {
        break;
      }
    }
    if (to == all.size() && chunk.bytes > readAheadBytes() / 2) {
      // Several chunks of this size would exceed the memory. A follower that asks again waits for a
      // read.
      loaded.remove(chunk);
      chunk.loaded = null;
    }
    return List.copyOf(all.subList(from, to));
  }

  private long readAheadBytes() {
    return memoryBytes / MAX_LOADED_CHUNKS * READ_AHEAD_CHUNKS;
  }

  /// A chunk is as large as its largest entry, so the number of chunks alone bounds no memory.
  private void loadFrom(Chunk first) {
    long bytes = 0;
    int count = 0;
    for (Chunk chunk : chunks.tailMap(first.first).values()) {
      bytes += chunk.bytes;
      if (++count > 1 && (count > READ_AHEAD_CHUNKS || bytes > readAheadBytes())) {
        return;
      }
      load(chunk);
    }
  }

  private void load(Chunk chunk) {
    if (chunk.entries != null) {
      return;
    }
    if (chunk.loaded == null) {
      var extent = Objects.requireNonNull(chunk.written).resultNow();
      chunk.loaded = Objects.requireNonNull(file).read(extent);
    }
    loaded.remove(chunk);
    loaded.add(chunk);
    if (loaded.size() > MAX_LOADED_CHUNKS) {
      loaded.remove().loaded = null;
    }
  }

  /// Null for an index that is in memory or compacted.
  private @Nullable Chunk chunkOf(long index) {
    Map.Entry<Long, Chunk> found = index < end && keepsEntries() ? chunks.floorEntry(index) : null;
    return found == null ? null : found.getValue();
  }

  @Override
  public Terms term(long index) {
    Chunk next = chunkOf(index + 1);
    if (next == null) {
      return memory.term(index);
    }
    return new Term(index < next.first ? next.previousTerm : next.term);
  }

  @Override
  public long firstIndex() {
    return Math.max(hiddenThrough + 1, keepsEntries() ? chunks.firstKey() : memory.firstIndex());
  }

  @Override
  public long lastIndex() {
    return memory.lastIndex();
  }

  @Override
  public InitialState initialState() {
    return memory.initialState();
  }

  @Override
  public Snapshot snapshot() {
    return memory.snapshot();
  }
}
