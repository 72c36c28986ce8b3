package dev.etcdj.server.observability.logging;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.classic.util.DefaultJoranConfigurator;
import ch.qos.logback.core.spi.ContextAwareBase;
import dev.etcdj.server.config.LogConfig;
import java.util.List;

/// How lines are written until [ProcessLog] is told otherwise, and in a program that embeds a
/// member and has no settings for the logging library: that program is not about the member, so
/// only errors are told.
@ConfiguratorRank(DefaultLogging.BEHIND_OTHERS)
public final class DefaultLogging extends ContextAwareBase implements Configurator {
  static final int BEHIND_OTHERS = ConfiguratorRank.NOMINAL - 1;

  @Override
  public ExecutionStatus configure(LoggerContext context) {
    // Logback asks every provider, whatever its rank, before it looks for a file itself.
    DefaultJoranConfigurator file = new DefaultJoranConfigurator();
    file.setContext(context);
    if (file.configure(context) == ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY) {
      return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }
    ProcessLog.apply(
        context, new LogConfig("error", LogConfig.Format.JSON, List.of("stderr"), null));
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }
}
