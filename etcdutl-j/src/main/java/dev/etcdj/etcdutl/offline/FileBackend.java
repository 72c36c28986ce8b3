package dev.etcdj.etcdutl.offline;

import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendSpace;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.PinnedValues;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.bbolt.BboltReader;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A bbolt file as a store's backend that is read and never written, so that a backup is hashed and
/// counted by the code that does so in a member. Whoever opened the reader closes it.
final class FileBackend implements Backend {
  private final BboltReader reader;

  FileBackend(BboltReader reader) {
    this.reader = reader;
  }

  @Override
  public ReadView read() {
    return new View();
  }

  private final class View implements ReadView {
    @Override
    public byte @Nullable [] get(Bucket bucket, byte[] key) {
      BboltReader.Cursor cursor = reader.cursor(bucket.text(), key);
      return cursor.next() && Arrays.equals(cursor.key(), key) ? cursor.value() : null;
    }

    @Override
    public boolean pin(Bucket bucket, byte[] key, PinnedValues into) {
      throw readOnly();
    }

    @Override
    public void scan(Bucket bucket, byte[] from, byte @Nullable [] to, Visitor visitor) {
      BboltReader.Cursor cursor = reader.cursor(bucket.text(), from);
      while (cursor.next()
          && (to == null || Arrays.compareUnsigned(cursor.key(), to) < 0)
          && visitor.visit(cursor.key(), cursor.value())) {}
    }

    @Override
    public void close() {}
  }

  private static UnsupportedOperationException readOnly() {
    return new UnsupportedOperationException("a backup only tells what is in it");
  }

  @Override
  public WriteBatch begin() {
    throw readOnly();
  }

  @Override
  public CompletableFuture<Void> commit() {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public boolean hasRoom() {
    return false;
  }

  @Override
  public boolean isCommitting() {
    return false;
  }

  @Override
  public long stallNanos() {
    return 0;
  }

  @Override
  public BackendSpace space() {
    return new BackendSpace(sizeBytes(), sizeBytes(), sizeBytes(), null);
  }

  @Override
  public int openViews() {
    return 0;
  }

  @Override
  public long sizeBytes() {
    return reader.sizeBytes();
  }

  @Override
  public long sizeInUseBytes() {
    return reader.sizeBytes();
  }

  @Override
  public void defragment() {
    throw readOnly();
  }

  @Override
  public boolean isDefragmenting() {
    return false;
  }

  @Override
  public boolean doWork() {
    return false;
  }

  @Override
  public long nanosUntilDue() {
    return Long.MAX_VALUE;
  }

  @Override
  public void close() {}
}
