package dev.etcdj.server.transport.tls;

import dev.etcdj.proto.x509.ParsedCertificate;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/// Holds back what a peer sends until its address is found in its certificate.
///
/// The check follows the handshake, as in etcd. Inside the handshake a slow name server would hold
/// the engine's lock and so block the event loop, and a resumed session would skip the check.
/// Nothing more is read from the socket meanwhile, which limits what is held.
final class PeerAddressCheck extends ChannelDuplexHandler {
  private final PeerAddresses addresses;
  private final Executor lookups;
  private final Queue<Object> held = new ArrayDeque<>();
  private boolean checking;

  PeerAddressCheck(PeerAddresses addresses, Executor lookups) {
    this.addresses = addresses;
    this.lookups = lookups;
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof SslHandshakeCompletionEvent done && done.isSuccess() && !checking) {
      begin(ctx);
    }
    ctx.fireUserEventTriggered(event);
  }

  private void begin(ChannelHandlerContext ctx) {
    checking = true;
    ParsedCertificate shown = Tls.shownCertificate(ctx.pipeline());
    if (shown == null) {
      ctx.close();
    } else if (ctx.channel().remoteAddress() instanceof InetSocketAddress remote
        && !PeerAddresses.passesAtOnce(shown, remote.getAddress())) {
      lookups.execute(() -> lookUp(ctx, shown, remote.getAddress()));
    } else {
      pass(ctx);
    }
  }

  private void lookUp(ChannelHandlerContext ctx, ParsedCertificate shown, InetAddress from) {
    try {
      addresses.require(shown, from);
      ctx.executor().execute(() -> pass(ctx));
    } catch (RejectedExecutionException stopping) {
      return;
    } catch (RefusedCertificate | RuntimeException e) {
      Handshake.logRejection("peer", ctx.channel(), e);
      ctx.close();
    }
  }

  private void pass(ChannelHandlerContext ctx) {
    if (ctx.isRemoved()) {
      return;
    }
    ctx.pipeline().remove(this);
    if (!held.isEmpty()) {
      // Before the messages, because their handlers may stop the reading again.
      ctx.channel().config().setAutoRead(true);
      for (Object next = held.poll(); next != null; next = held.poll()) {
        ctx.fireChannelRead(next);
      }
      ctx.fireChannelReadComplete();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    held.add(message);
    ctx.channel().config().setAutoRead(false);
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {}

  @Override
  public void read(ChannelHandlerContext ctx) {
    if (held.isEmpty()) {
      ctx.read();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    held.forEach(ReferenceCountUtil::release);
    held.clear();
    ctx.fireChannelInactive();
  }
}
