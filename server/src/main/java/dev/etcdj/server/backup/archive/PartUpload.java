package dev.etcdj.server.backup.archive;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.zip.CRC32C;

/// Cuts a snapshot into parts and uploads them. It holds one part and the compressed parts in
/// flight, whatever the size of the snapshot; a write blocks while the store is behind. For one
/// thread.
public final class PartUpload extends OutputStream {
  private static final int PARALLEL_PARTS = 3;

  /// One failure among thousands of parts must not undo them all.
  private static final int ATTEMPTS = 2;

  private final Backup backup;
  private final long sequence;
  private final Transfers<String> transfers;
  private final CRC32C checksum = new CRC32C();
  private final Queue<String> created = new ConcurrentLinkedQueue<>();
  private final byte[] part;
  private int filled;
  private long parts;
  private long bytes;
  private long tag;
  private boolean isFinished;

  PartUpload(Backup backup, long sequence, int partBytes) {
    this.backup = backup;
    this.sequence = sequence;
    this.transfers = backup.transfers(PARALLEL_PARTS);
    this.part = new byte[partBytes];
  }

  @Override
  public void write(int value) throws IOException {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public void write(byte[] from, int offset, int length) throws IOException {
    for (int done = 0; done < length; ) {
      int count = Math.min(length - done, part.length - filled);
      System.arraycopy(from, offset + done, part, filled, count);
      filled += count;
      done += count;
      if (filled == part.length) {
        send();
      }
    }
  }

  private void send() throws IOException {
    checksum.update(part, 0, filled);
    byte[] object = backup.sealPart(sequence, parts, part, filled);
    tag = Envelope.tag(tag, object);
    if (transfers.isFull()) {
      transfers.take();
    }
    String name = Backup.partName(sequence, parts++);
    transfers.start(
        () -> {
          create(name, object);
          return name;
        });
    bytes += filled;
    filled = 0;
  }

  private void create(String name, byte[] object) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        if (backup.createOnce(name, object)) {
          created.add(name);
        }
        return;
      } catch (IOException e) {
        if (attempt == ATTEMPTS || Thread.currentThread().isInterrupted()) {
          throw e;
        }
      }
    }
  }

  /// Returns when all parts are durable.
  public SnapshotManifest.Contents finish() throws IOException {
    if (filled > 0) {
      send();
    }
    while (!transfers.isEmpty()) {
      transfers.take();
    }
    isFinished = true;
    return new SnapshotManifest.Contents(bytes, parts, checksum.getValue(), tag);
  }

  /// Deletes the parts that it has created, unless [#finish] has returned. Retention removes those
  /// that remain.
  @Override
  public void close() throws IOException {
    transfers.close();
    if (!isFinished) {
      for (String name : created) {
        backup.store().delete(name);
      }
    }
  }
}
