package dev.etcdj.server.transport.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpVersion;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a streamed HTTP response, such as a watch, never goes on after a part was lost.
class FailedWriteTest {
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void theConnectionClosesAtTheFailedWrite(int failing) {
    Router router = new Router();
    router.add(
        "GET",
        "/",
        new Route.Streamed(
            (exchange, _) ->
                new DiscardedBody(
                    exchange,
                    () -> {
                      Route.Answer response = exchange.begin(HttpReply.empty(200), () -> {});
                      response.write(new byte[] {1});
                      response.write(new byte[] {2});
                      response.end();
                    })));
    EmbeddedChannel channel =
        new EmbeddedChannel(
            new ChannelOutboundHandlerAdapter() {
              private int writes;

              @Override
              public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
                if (writes++ == failing) {
                  promise.setFailure(new OutOfMemoryError("no buffer"));
                } else {
                  ctx.writeAndFlush(message, promise);
                }
              }
            });
    HttpServerHandler.installWithoutCodec(
        channel.pipeline().firstContext(), new HttpServerOptions(router, 0));
    var request = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, "/");
    request.headers().set("Host", "localhost");

    channel.writeInbound(request);

    assertFalse(channel.isOpen());
    assertEquals(failing, channel.outboundMessages().size());
  }
}
