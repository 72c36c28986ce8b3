package dev.etcdj.server.durable.snapshot;

import dev.etcdj.core.snapshot.SnapshotSource;
import dev.etcdj.mvcc.backend.BulkIo;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.raft.log.Snapshot;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.Executor;

/// The store as of one applied entry in the [PackedFormat], made while it is sent.
final class PackedSnapshot implements SnapshotSource {
  private final Snapshot metadata;
  private final Spool spool;

  private PackedSnapshot(Snapshot metadata, Spool spool) {
    this.metadata = metadata;
    this.spool = spool;
  }

  /// Never blocks. The view is closed after the walk, or a failure.
  ///
  /// @param patienceNanos see [Spool]
  /// @param maker runs the walk, on another thread
  static PackedSnapshot begin(
      Path folder, AppliedSnapshot taken, long patienceNanos, Executor maker) {
    try {
      var snapshot = new PackedSnapshot(taken.metadata(), Spool.of(folder, taken, patienceNanos));
      maker.execute(() -> snapshot.make(taken.view()));
      return snapshot;
    } catch (RuntimeException | Error failure) {
      taken.view().close();
      throw failure;
    }
  }

  private void make(ReadView view) {
    try (view) {
      SpoolOutput out = new SpoolOutput();
      PackedFormat.write(view, out);
      out.flush();
      spool.complete();
    } catch (IOException | RuntimeException | Error failure) {
      spool.end(new IOException(failure.getMessage(), failure));
    }
    spool.release();
  }

  /// Collects small writes into the slices that the spool takes.
  private final class SpoolOutput extends OutputStream {
    private final ByteBuffer slice = ByteBuffer.allocate(BulkIo.SLICE_BYTES);

    @Override
    public void write(int one) throws IOException {
      write(new byte[] {(byte) one}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
      for (int at = from; at < from + length; ) {
        int taken = Math.min(slice.remaining(), from + length - at);
        slice.put(bytes, at, taken);
        at += taken;
        if (!slice.hasRemaining()) {
          flush();
        }
      }
    }

    @Override
    public void flush() throws IOException {
      spool.write(slice.flip());
      slice.clear();
    }
  }

  @Override
  public Snapshot metadata() {
    return metadata;
  }

  @Override
  public long bytes() {
    return UNKNOWN_BYTES;
  }

  @Override
  public void writeTo(OutputStream out) throws IOException {
    spool.transferTo(out);
  }

  @Override
  public void close() {
    spool.end(new IOException("the snapshot is closed"));
  }
}
