package dev.etcdj.server.transport.dial;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioSocketChannel;
import jdk.net.ExtendedSocketOptions;

/// Sets the timers of TCP keepalive, whose default is two hours. A machine that dies sends no FIN,
/// so only a probe ends a connection that waits for it: after 30 s if the machine is back, and
/// after a minute otherwise.
public final class TcpKeepAlive {
  private static final int IDLE_SECONDS = 30;
  private static final int PROBE_SECONDS = 10;
  private static final int PROBES = 3;

  private TcpKeepAlive() {}

  /// Does nothing to a channel that is not a TCP connection.
  public static void configure(Channel channel) {
    if (channel instanceof NioSocketChannel) {
      set(channel, NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE), IDLE_SECONDS);
      set(channel, NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL), PROBE_SECONDS);
      set(channel, NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPCOUNT), PROBES);
    } else if (channel instanceof SocketChannel) {
      set(channel, EpollChannelOption.TCP_KEEPIDLE, IDLE_SECONDS);
      set(channel, EpollChannelOption.TCP_KEEPINTVL, PROBE_SECONDS);
      set(channel, EpollChannelOption.TCP_KEEPCNT, PROBES);
    }
  }

  private static void set(Channel channel, ChannelOption<Integer> option, int value) {
    try {
      channel.config().setOption(option, value);
    } catch (ChannelException closed) {
      // macOS refuses options for a connection that was reset. The next read reports the reset.
    }
  }
}
