package dev.etcdj.server.observability.debug;

import dev.etcdj.wal.io.TemporaryFile;
import java.io.IOException;
import java.io.InputStream;
import java.util.Set;
import jdk.jfr.FlightRecorder;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.jspecify.annotations.Nullable;

/// Keeps variables, properties, command lines and the messages of exceptions out of a recording,
/// which anybody may request.
final class SecretEvents {
  private static final Set<String> NAMES =
      Set.of(
          "jdk.InitialEnvironmentVariable",
          "jdk.InitialSecurityProperty",
          "jdk.InitialSystemProperty",
          "jdk.JVMInformation",
          "jdk.JavaAgent",
          "jdk.JavaErrorThrow",
          "jdk.JavaExceptionThrow",
          "jdk.NativeAgent",
          "jdk.ProcessStart",
          "jdk.StringFlag",
          "jdk.SystemProcess");

  private final Recording recording;
  private final boolean wasAlone = isAlone();

  /// Disables the events in a recording that has not started.
  SecretEvents(Recording recording) {
    this.recording = recording;
    NAMES.forEach(recording::disable);
  }

  private static boolean isAlone() {
    return FlightRecorder.getFlightRecorder().getRecordings().size() == 1;
  }

  /// Opens the stopped recording; null if it is empty. A recording also gets the events that
  /// another one enables. Only then is it filtered, because that takes heap.
  @Nullable InputStream openWithoutSecrets() throws IOException {
    if (wasAlone && isAlone()) {
      return recording.getStream(null, null);
    }
    try (TemporaryFile whole = TemporaryFile.create(".jfr");
        TemporaryFile filtered = TemporaryFile.create(".jfr")) {
      recording.dump(whole.path());
      try (RecordingFile events = new RecordingFile(whole.path())) {
        events.write(filtered.path(), event -> !NAMES.contains(event.getEventType().getName()));
      }
      return filtered.read();
    }
  }
}
