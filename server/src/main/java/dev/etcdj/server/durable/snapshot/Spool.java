package dev.etcdj.server.durable.snapshot;

import dev.etcdj.mvcc.SlicedView;
import dev.etcdj.mvcc.backend.BulkIo;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Carries bytes from one thread to another without making the writer wait long. They go through a
/// ring in memory while the reader keeps up, and through a [SpoolFile] once it has not.
///
/// While it holds up a compaction, the writer waits for `patienceNanos` at a time at most, and in
/// all for that and a second for each 20 MB. Otherwise the reader sets the pace.
final class Spool {
  private static final int RING_BYTES = 4 * BulkIo.SLICE_BYTES;
  private static final int READ_BYTES = 128 << 10;
  private static final long POLL_NANOS = 100_000_000;
  private static final long NANOS_PER_BYTE = 50;

  private final Path folder;
  private final LongSupplier freeBytes;
  private final long patienceNanos;
  private final BooleanSupplier isUrgent;
  private final byte[] ring = new byte[RING_BYTES];

  /// Guards all that follows. Never held while the file is used.
  private final ReentrantLock lock = new ReentrantLock();

  private final Condition changed = lock.newCondition();
  private long patienceLeftNanos;

  /// Invariant: the bytes from `taken` up to `inRing` are in the ring, those from there up to
  /// `written` in the file.
  private long taken;

  private long inRing;
  private long written;

  /// Set by the writer alone.
  private @Nullable SpoolFile file;

  private @Nullable IOException ended;
  private boolean complete;

  /// @param folder where the file is made, if one is needed
  /// @param freeBytes of the disk there
  /// @param isUrgent whether the writer's waiting holds up something else
  Spool(Path folder, LongSupplier freeBytes, long patienceNanos, BooleanSupplier isUrgent) {
    this.isUrgent = isUrgent;
    this.folder = folder;
    this.freeBytes = freeBytes;
    this.patienceNanos = patienceNanos;
    this.patienceLeftNanos = patienceNanos;
  }

  /// For the walk over `taken`. Its file, if it needs one, is in `folder`.
  static Spool of(Path folder, AppliedSnapshot taken, long patienceNanos) {
    return new Spool(
        folder,
        () -> SpoolFile.usableBytes(folder),
        patienceNanos,
        taken.view() instanceof SlicedView sliced ? sliced::delaysCompaction : () -> true);
  }

  /// Takes all of `slice`, which is [BulkIo#SLICE_BYTES] long at most.
  ///
  /// @throws IOException when the file cannot be written, or after [#end]
  void write(ByteBuffer slice) throws IOException {
    SpoolFile to = file;
    if (to == null) {
      if (offer(slice)) {
        return;
      }
      to = new SpoolFile(folder);
      file = to;
    }
    int bytes = slice.remaining();
    if (freeBytes.getAsLong() - bytes < SpoolFile.SPARED_BYTES) {
      throw new IOException("the receiver is slow, and the disk has no room for what waits for it");
    }
    to.append(slice);
    lock.lock();
    try {
      requireOpen();
      written += bytes;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  private boolean offer(ByteBuffer slice) throws IOException {
    int bytes = slice.remaining();
    lock.lock();
    try {
      requireOpen();
      patienceLeftNanos = Math.min(patienceNanos, patienceLeftNanos + bytes * NANOS_PER_BYTE);
      while (inRing + bytes - taken > RING_BYTES) {
        if (!isUrgent.getAsBoolean()) {
          var _ = changed.awaitNanos(POLL_NANOS);
        } else if (patienceLeftNanos > 0) {
          patienceLeftNanos = changed.awaitNanos(patienceLeftNanos);
        } else {
          return false;
        }
        requireOpen();
      }
      int at = (int) (inRing % RING_BYTES);
      slice.get(ring, at, Math.min(bytes, RING_BYTES - at)).get(ring, 0, slice.remaining());
      inRing += bytes;
      written = inRing;
      changed.signalAll();
      return true;
    } catch (InterruptedException e) {
      throw new InterruptedIOException();
    } finally {
      lock.unlock();
    }
  }

  /// The writer has written everything.
  void complete() {
    lock.lock();
    try {
      complete = true;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /// Reads everything up to [#complete].
  void transferTo(OutputStream out) throws IOException {
    byte[] part = new byte[READ_BYTES];
    for (int bytes = read(part); bytes >= 0; bytes = read(part)) {
      out.write(part, 0, bytes);
    }
  }

  /// Waits for the next bytes.
  ///
  /// @return how many were put at the beginning of `into`; -1 after the last
  /// @throws IOException when the file cannot be read, or after [#end]
  int read(byte[] into) throws IOException {
    SpoolFile from;
    long offset;
    int bytes;
    lock.lock();
    try {
      while (taken == written && ended == null && !complete) {
        changed.awaitUninterruptibly();
      }
      requireOpen();
      if (taken == written) {
        return -1;
      }
      from = taken < inRing ? null : file;
      if (from == null) {
        return readRing(into);
      }
      offset = taken - inRing;
      bytes = (int) Math.min(into.length, written - taken);
      taken += bytes;
    } finally {
      lock.unlock();
    }
    from.read(offset, into, bytes);
    return bytes;
  }

  private int readRing(byte[] into) {
    int at = (int) (taken % RING_BYTES);
    int bytes = (int) Math.min(inRing - taken, Math.min(into.length, RING_BYTES - at));
    System.arraycopy(ring, at, into, 0, bytes);
    taken += bytes;
    if (inRing - taken <= RING_BYTES - BulkIo.SLICE_BYTES) {
      changed.signalAll();
    }
    return bytes;
  }

  private void requireOpen() throws IOException {
    if (ended != null) {
      throw new IOException(ended.getMessage(), ended);
    }
  }

  /// Makes both sides fail from now on, with the first reason that is given. Any thread.
  void end(IOException why) {
    lock.lock();
    try {
      ended = ended == null ? why : ended;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /// The writer's last call. If there is a file, it waits for [#end] and gives the room back.
  void release() {
    SpoolFile held = file;
    if (held == null) {
      return;
    }
    lock.lock();
    try {
      while (ended == null) {
        changed.awaitUninterruptibly();
      }
    } finally {
      lock.unlock();
    }
    held.close();
  }
}
