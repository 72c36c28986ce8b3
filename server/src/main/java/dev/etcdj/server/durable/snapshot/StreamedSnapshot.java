package dev.etcdj.server.durable.snapshot;

import dev.etcdj.mvcc.backend.BulkIo;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.bbolt.BboltWriter;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Snapshot;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.Executor;

/// The store as of one applied entry, as a bbolt file that is made while it is sent. Gigabytes
/// written to the disk would hold up the syncs of the log (bench case `snapshot`), so that happens
/// only for a receiver that does not keep up ([Spool]).
///
/// The store is walked twice, because the file begins with what is known only at its end.
final class StreamedSnapshot implements SnapshotSource {
  private static final int READ_BYTES = 128 << 10;

  private final Snapshot metadata;
  private final Outline outline;
  private final Spool spool;

  private StreamedSnapshot(Snapshot metadata, Outline outline, Spool spool) {
    this.metadata = metadata;
    this.outline = outline;
    this.spool = spool;
  }

  /// Blocks for the first walk. The view is closed after the second, or a failure.
  ///
  /// @param patienceNanos see [Spool]
  /// @param maker runs the second walk, on another thread
  /// @throws StorageException when the store cannot be read
  static StreamedSnapshot begin(
      Path folder, AppliedSnapshot taken, long patienceNanos, Executor maker) {
    ReadView view = taken.view();
    Path file = StoreSnapshot.fileIn(folder, taken.metadata(), view);
    try {
      Outline outline = new Outline();
      StoreSnapshot.copy(view, new BboltWriter(file, outline));
      Spool spool = new Spool(file, () -> Spool.usableBytes(folder), patienceNanos);
      var snapshot = new StreamedSnapshot(taken.metadata(), outline, spool);
      maker.execute(() -> snapshot.make(view, file));
      return snapshot;
    } catch (RuntimeException | Error failure) {
      view.close();
      throw failure;
    }
  }

  /// Keeps of a file its head and its length.
  private static final class Outline implements BboltWriter.Sink {
    private byte[] head = {};
    private long bytes;

    @Override
    public void write(ByteBuffer slice, long offset) {
      bytes += slice.remaining();
      if (offset == 0) {
        head = new byte[slice.remaining()];
        slice.get(head);
      }
      BulkIo.endSlice();
    }
  }

  private void make(ReadView view, Path file) {
    try (view) {
      StoreSnapshot.copy(view, new BboltWriter(file, this::passOn));
    } catch (RuntimeException | Error failure) {
      spool.end(new IOException(failure.getMessage(), failure));
    }
    spool.release();
  }

  private void passOn(ByteBuffer slice, long offset) throws IOException {
    if (offset > 0) {
      spool.write(slice);
    }
  }

  @Override
  public Snapshot metadata() {
    return metadata;
  }

  @Override
  public long bytes() {
    return outline.bytes;
  }

  @Override
  public void writeTo(OutputStream out) throws IOException {
    out.write(outline.head);
    byte[] part = new byte[READ_BYTES];
    for (long left = outline.bytes - outline.head.length; left > 0; ) {
      int read = spool.read(part);
      out.write(part, 0, read);
      left -= read;
    }
  }

  @Override
  public void close() {
    spool.end(new IOException("the snapshot is closed"));
  }
}
