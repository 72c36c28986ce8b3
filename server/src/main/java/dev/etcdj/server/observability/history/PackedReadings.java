package dev.etcdj.server.observability.history;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdjpb.HistoryReading;
import dev.etcdj.proto.etcdjpb.HistoryReadings;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/// Writes `HistoryPeriod.readings`. The readings of a period repeat most of each other, so they are
/// compressed together.
final class PackedReadings {
  /// With the events' quarter, this leaves room for the samples and the top of each ranking.
  private static final int MAX_BYTES = HistoryFile.MAX_PERIOD_BYTES / 2;

  private PackedReadings() {}

  /// Returns `packed` with one more reading, and without the oldest if they no longer fit.
  static ByteString append(ByteString packed, HistoryReading reading) {
    HistoryReadings.Builder readings = HistoryReadings.newBuilder();
    try {
      if (!packed.isEmpty()) {
        try (InputStream in = new GZIPInputStream(packed.newInput())) {
          readings.mergeFrom(in);
        }
      }
      ByteString result = pack(readings.addReadings(reading));
      while (result.size() > MAX_BYTES) {
        result = pack(readings.removeReadings(0));
      }
      return result;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static ByteString pack(HistoryReadings.Builder readings) throws IOException {
    ByteString.Output bytes = ByteString.newOutput();
    try (OutputStream out = new GZIPOutputStream(bytes)) {
      readings.build().writeTo(out);
    }
    return bytes.toByteString();
  }
}
