package dev.etcdj.core.snapshot;

import dev.etcdj.raft.log.Snapshot;
import java.io.IOException;
import java.io.OutputStream;

/// The applied state as a snapshot that can be sent: metadata now, contents on demand.
public interface SnapshotSource extends AutoCloseable {
  /// The [#bytes] of a snapshot whose length is known only at its end.
  long UNKNOWN_BYTES = -1;

  /// Index, term and configuration of the contents.
  Snapshot metadata();

  /// Length of the contents in bytes, or [#UNKNOWN_BYTES] for a packed snapshot.
  long bytes();

  /// Writes the contents, once: a bbolt file, or a packed snapshot if one was asked for.
  void writeTo(OutputStream out) throws IOException;

  @Override
  void close();
}
