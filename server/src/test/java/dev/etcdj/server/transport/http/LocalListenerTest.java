package dev.etcdj.server.transport.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.local.LocalAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A handler of a connection without a socket may request the next read in `channelRead`.
@Timeout(30)
class LocalListenerTest {
  private static final List<String> SENT = List.of("first", "second", "third");

  /// Records a message after it has requested the next, so a nested delivery changes the order.
  private static final class Reader extends ChannelInboundHandlerAdapter {
    private final List<Object> messages = new ArrayList<>();
    private final CompletableFuture<Channel> accepted = new CompletableFuture<>();
    private final CompletableFuture<List<Object>> received = new CompletableFuture<>();

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
      accepted.complete(ctx.channel());
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      ctx.read();
      messages.add(message);
      if (messages.size() == SENT.size()) {
        received.complete(messages);
      }
    }
  }

  @Test
  void aReadDoesNotReenterTheHandler() throws Exception {
    LocalAddress address = new LocalAddress("local-listener-test");
    Reader reader = new Reader();
    try (EventLoops loops = new EventLoops("test", 1, true)) {
      new ServerBootstrap()
          .group(loops.acceptor(), loops.group())
          .channelFactory(LocalListener::new)
          .childOption(ChannelOption.AUTO_READ, false)
          .childHandler(reader)
          .bind(address)
          .sync();
      Channel sender =
          new Bootstrap()
              .group(loops.group())
              .channel(loops.socketType(address))
              .handler(new ChannelInboundHandlerAdapter())
              .connect(address)
              .sync()
              .channel();
      Channel accepted = reader.accepted.get();
      for (String message : SENT) {
        sender.writeAndFlush(message).sync();
      }

      accepted.read();

      assertEquals(SENT, reader.received.get());
    }
  }
}
