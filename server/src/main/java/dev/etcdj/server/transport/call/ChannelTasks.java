package dev.etcdj.server.transport.call;

import io.netty.channel.Channel;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Closes a connection when one of its tasks throws, as when direct memory is used up. Netty only
/// logs the failure, which would leave the connection open and silent, or with a gap in its bytes.
public final class ChannelTasks {
  private static final Logger LOG = LoggerFactory.getLogger(ChannelTasks.class);

  private ChannelTasks() {}

  /// Queues `task` on the channel's event loop. Any thread.
  public static void execute(Channel channel, Runnable task) {
    channel.eventLoop().execute(() -> run(channel, task));
  }

  /// Runs `task` at once. Call it on the channel's event loop.
  public static void run(Channel channel, Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error failure) {
      // A close through the pipeline would wait until the open HTTP/2 streams have ended.
      channel.unsafe().close(channel.voidPromise());
      LOG.atError()
          .addKeyValue("remote-address", channel.remoteAddress())
          .setCause(failure)
          .log("closed a connection because one of its tasks failed");
    }
  }
}
