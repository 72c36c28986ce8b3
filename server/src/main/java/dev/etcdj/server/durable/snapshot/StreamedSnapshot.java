package dev.etcdj.server.durable.snapshot;

import dev.etcdj.core.snapshot.SnapshotSource;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.bbolt.BboltWriter;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Snapshot;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;

/// The store as of one applied entry, as a bbolt file that is made while it is sent. Gigabytes
/// written to the disk would hold up the syncs of the log (bench case `snapshot`), so that happens
/// only for a receiver that does not keep up ([Spool]).
///
/// The store is walked twice, because the file begins with what is known only at its end. The
/// first walk reads no values.
final class StreamedSnapshot implements SnapshotSource {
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
  /// @param copy makes one walk, as [StoreSnapshot#copy] does
  /// @param patienceNanos see [Spool]
  /// @param maker runs the second walk, on another thread
  /// @throws StorageException when the store cannot be read
  static StreamedSnapshot begin(
      Path folder,
      AppliedSnapshot taken,
      BiConsumer<ReadView, BboltWriter> copy,
      long patienceNanos,
      Executor maker) {
    ReadView view = taken.view();
    Path file = StoreSnapshot.fileIn(folder, taken.metadata(), view);
    try {
      Outline outline = Outline.of(view, file, copy);
      Spool spool = Spool.of(folder, taken, patienceNanos);
      var snapshot = new StreamedSnapshot(taken.metadata(), outline, spool);
      maker.execute(() -> snapshot.make(view, file, copy));
      return snapshot;
    } catch (RuntimeException | Error failure) {
      view.close();
      throw failure;
    }
  }

  /// The first two pages of a file, and its length.
  private static final class Outline {
    private byte[] head = {};
    private long bytes;

    static Outline of(ReadView view, Path file, BiConsumer<ReadView, BboltWriter> copy) {
      Outline outline = new Outline();
      BboltWriter writer =
          BboltWriter.measuring(
              file,
              (slice, _) -> {
                outline.head = new byte[slice.remaining()];
                slice.get(outline.head);
              });
      copy.accept(view, writer);
      outline.bytes = writer.bytes();
      return outline;
    }
  }

  private void make(ReadView view, Path file, BiConsumer<ReadView, BboltWriter> copy) {
    try (view) {
      copy.accept(view, new BboltWriter(file, this::passOn));
      spool.complete();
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
    spool.transferTo(out);
  }

  @Override
  public void close() {
    spool.end(new IOException("the snapshot is closed"));
  }
}
