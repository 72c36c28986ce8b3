package dev.etcdj.server.cluster.join;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.durable.snapshot.StoreSnapshot;
import dev.etcdj.server.transport.peer.PeerClient;
import io.netty.handler.codec.http.HttpHeaderNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Posts one copy of the store to the registered peer URLs of one member ([StoreMessages]).
record StoreSender(PeerClient client, Member receiver, long ticket) {
  private static final Logger LOG = LoggerFactory.getLogger(StoreSender.class);
  private static final int MAX_ANSWER_BYTES = 64 << 10;

  /// Asks all `members` at once which of them waits for a copy with this ticket. So a stranger
  /// cannot even make this member write a copy. Does not block.
  static CompletableFuture<Optional<StoreSender>> find(
      PeerClient client, List<Member> members, long ticket) {
    CompletableFuture<Optional<StoreSender>> found = new CompletableFuture<>();
    CompletableFuture<?>[] asked =
        members.stream()
            .map(member -> new StoreSender(client, member, ticket))
            .map(
                sender ->
                    sender
                        .post(0, new byte[0])
                        .thenAccept(
                            taken -> {
                              if (taken) {
                                found.complete(Optional.of(sender));
                              }
                            }))
            .toArray(CompletableFuture<?>[]::new);
    var _ = CompletableFuture.allOf(asked).thenRun(() -> found.complete(Optional.empty()));
    return found;
  }

  /// Sends `copy`, and then deletes it. Blocks.
  void send(StoreSnapshot copy) {
    try (copy) {
      long bytes = copy.bytes();
      LOG.atInfo()
          .addKeyValue("remote-peer-id", MemberIds.hex(receiver.id()))
          .addKeyValue("bytes", bytes)
          .log("sending a copy of the store to a peer");
      for (long at = 0; at < bytes; at += StoreMessages.PART_BYTES) {
        sendPart(at, copy.read(at, StoreMessages.PART_BYTES));
      }
    } catch (IOException | StorageException e) {
      LOG.atWarn()
          .addKeyValue("remote-peer-id", MemberIds.hex(receiver.id()))
          .addKeyValue("error", e.getMessage())
          .log("failed to send a copy of the store to a peer");
    }
  }

  private void sendPart(long offset, byte[] part) throws IOException {
    for (int tries = 0; tries < StoreMessages.MAX_TRIES; tries++) {
      if (post(offset, part).join()) {
        return;
      }
    }
    throw new IOException("the peer does not take the part at byte " + offset);
  }

  /// Completes with whether the receiver has taken the part, and never fails.
  private CompletableFuture<Boolean> post(long offset, byte[] part) {
    ByteBuffer body = ByteBuffer.allocate(2 * Long.BYTES + part.length);
    return client
        .call(
            receiver.peerUrls(),
            "POST",
            StoreMessages.PART_PATH,
            body.putLong(ticket).putLong(offset).put(part).array(),
            headers -> headers.set(HttpHeaderNames.CONTENT_TYPE, StoreMessages.CONTENT_TYPE),
            StoreMessages.ANSWER_NANOS,
            MAX_ANSWER_BYTES)
        .handle(
            (response, _) ->
                response != null
                    && new String(response.body(), StandardCharsets.UTF_8)
                        .equals(StoreMessages.READY));
  }
}
