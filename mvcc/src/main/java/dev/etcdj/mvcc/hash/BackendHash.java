package dev.etcdj.mvcc.hash;

import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.schema.Meta;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/// CRC-32C over everything stored, bucket by bucket in the order of their names, but for the rows
/// that tell how far the log is applied (MAINT-10).
public final class BackendHash {
  private BackendHash() {}

  /// Unsigned 32 bits. It holds one view for the whole walk, and the file grows meanwhile, so it
  /// does not pause for writes.
  public static int of(Backend backend) {
    CRC32C crc = new CRC32C();
    try (ReadView view = backend.read()) {
      for (Bucket bucket : Bucket.values()) {
        crc.update(bucket.text().getBytes(StandardCharsets.US_ASCII));
        view.scanLent(
            bucket,
            new byte[0],
            null,
            (key, value, length) -> {
              if (bucket != Bucket.META || !Meta.isProgress(key)) {
                crc.update(key);
                crc.update(value, 0, length);
              }
              return true;
            });
      }
    }
    return (int) crc.getValue();
  }
}
