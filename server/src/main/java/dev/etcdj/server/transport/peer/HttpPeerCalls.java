package dev.etcdj.server.transport.peer;

import dev.etcdj.core.consensus.peer.PeerCalls;
import io.netty.handler.codec.http.HttpHeaderNames;
import java.util.List;

/// Posts to other members by HTTP, with bodies in protobuf.
public record HttpPeerCalls(PeerClient client) implements PeerCalls {
  @Override
  public PeerCalls repeatable() {
    return new HttpPeerCalls(client.repeatable());
  }

  @Override
  public PeerCalls inSecondQueue() {
    return new HttpPeerCalls(client.inSecondQueue());
  }

  @Override
  public PeerCalls whenSent(Runnable onSent) {
    return new HttpPeerCalls(client.whenSent(onSent));
  }

  @Override
  public void post(
      List<String> peerUrls, String path, byte[] body, long timeoutNanos, ResponseCallback answer) {
    client
        .call(
            peerUrls,
            "POST",
            path,
            body,
            headers -> headers.set(HttpHeaderNames.CONTENT_TYPE, PeerServer.PROTOBUF),
            timeoutNanos,
            PeerServer.MAX_ANSWER_BYTES)
        .whenComplete(
            (response, failure) -> {
              if (failure == null) {
                answer.done(response.status(), response.body());
              } else {
                answer.done(0, new byte[0]);
              }
            });
  }
}
