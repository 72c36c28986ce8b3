package dev.etcdj.server.observability.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;

/// Lets only lines of level fatal through, which the logging library takes for errors.
final class FatalOnlyFilter extends Filter<ILoggingEvent> {
  @Override
  public FilterReply decide(ILoggingEvent event) {
    return LineParts.isFatal(event) ? FilterReply.NEUTRAL : FilterReply.DENY;
  }
}
