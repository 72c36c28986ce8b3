package dev.etcdj.server.observability.logging;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.ClassicConstants;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.util.ContextInitializer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a program that embeds a member keeps its own settings for logging.
class DefaultLoggingTest {
  @Test
  void aFileOfSettingsComesFirst(@TempDir Path folder) throws Exception {
    Path file = folder.resolve("logback.xml");
    Files.writeString(file, "<configuration><root level='TRACE'/></configuration>");
    LoggerContext context = new LoggerContext();
    System.setProperty(ClassicConstants.CONFIG_FILE_PROPERTY, file.toString());
    try {
      new ContextInitializer(context).autoConfig();
    } finally {
      System.clearProperty(ClassicConstants.CONFIG_FILE_PROPERTY);
    }
    assertEquals(Level.TRACE, context.getLogger(Logger.ROOT_LOGGER_NAME).getLevel());
  }
}
