package dev.etcdj.server.observability.logging;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/// Guarantee: what libraries write to the JDK's log comes out among the member's lines, and what a
/// client does to its own connection does not come out at all.
class JavaUtilLoggingTest {
  @Test
  void oneLogForAll() {
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    Logger root = (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    root.addAppender(lines);
    try {
      JavaUtilLogging.redirect();
      java.util.logging.Logger.getLogger("io.grpc.netty.NettyServerHandler")
          .log(java.util.logging.Level.WARNING, "Stream Error", new IllegalStateException());
      java.util.logging.Logger.getLogger("io.grpc.internal.ServerImpl").severe("out of order");
      assertEquals(
          List.of("out of order"),
          lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList());
    } finally {
      root.detachAppender(lines);
    }
  }
}
