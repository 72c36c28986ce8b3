package dev.etcdj.core.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.etcdserverpb.HashKVRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/// Checks which failures of a call are logged as errors.
class CallErrorsTest {
  private static final Path FILE = Path.of("db");

  @Test
  void aClosedStoreUnderAnEndedCallIsNoError() {
    assertEquals(0, errorsLogged(true, StorageException.closed(FILE)));
  }

  @Test
  void aClosedStoreUnderARunningCallIsAnError() {
    assertEquals(1, errorsLogged(false, StorageException.closed(FILE)));
  }

  @Test
  void aDamagedStoreIsAnErrorEvenIfTheClientHasLeft() {
    assertEquals(1, errorsLogged(true, new StorageException(FILE, 0, "wrong checksum")));
  }

  private static long errorsLogged(boolean ended, RuntimeException cause) {
    var call =
        new RecordingCall<>(new Object(), HashKVRequest.getDefaultInstance(), new ArrayList<>());
    if (ended) {
      call.end();
    }
    Logger logger = (Logger) LoggerFactory.getLogger(CallErrors.class);
    var log = new ListAppender<ILoggingEvent>();
    log.start();
    logger.setLevel(Level.ERROR);
    logger.addAppender(log);
    try {
      CallErrors.failCall(call, "under test", cause);
    } finally {
      logger.detachAppender(log);
      logger.setLevel(null);
    }
    return List.copyOf(log.list).stream()
        .filter(line -> line.getFormattedMessage().equals("call under test failed"))
        .count();
  }
}
