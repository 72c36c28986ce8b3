package dev.etcdj.server.cluster.join;

import dev.etcdj.core.membership.Member;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.server.durable.RunningCluster;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.transport.peer.HttpListeners;
import dev.etcdj.server.transport.peer.PeerClient;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletionException;

/// The client of [StoreRoute]. Its methods block.
record StoreRequests(RemoteCluster cluster) implements RunningCluster {
  /// The other member writes the whole copy before it responds.
  private static final long COPY_NANOS = 3_600_000_000_000L;

  private static final int MAX_ANSWER_BYTES = 2 * StoreMessages.PART_BYTES;

  // The requests with which release 0.6 opens a copy in the packed format, and reads a part of it.
  private static final int OPEN = 1;
  private static final int PACKED = 1;
  private static final int READ = 2;

  /// A member refused a request or did not respond. The message names the cause.
  private static final class RequestFailed extends Exception {
    private static final long serialVersionUID = 1L;
    private final boolean unknownPath;

    RequestFailed(String why, boolean unknownPath) {
      super(why);
      this.unknownPath = unknownPath;
    }
  }

  @Override
  public Copy copyStore(List<String> peerUrls, long clusterId, OutputStream out)
      throws StartException, IOException {
    StringBuilder refusals = new StringBuilder();
    for (String url : peerUrls) {
      try {
        return copyFrom(url, clusterId, out);
      } catch (RequestFailed refused) {
        refusals.append("; ").append(url).append(": ").append(refused.getMessage());
      }
    }
    throw new StartException(
        "no other member gives a copy of its store%s; a majority has to run without this member, and --initial-cluster has to list it"
            .formatted(refusals));
  }

  @Override
  public List<Member> tooOld(List<Member> members) {
    return members.stream().filter(cluster::runsTooOld).toList();
  }

  private Copy copyFrom(String url, long clusterId, OutputStream out)
      throws RequestFailed, IOException, StartException {
    long named = clusterId == 0 ? cluster.clusterIdAt(url) : clusterId;
    long ticket = cluster.port().tickets().getAsLong();
    StoreReceiver receiver = new StoreReceiver(ticket);
    try (HttpListeners _ = cluster.port().open(receiver.routes())) {
      ByteBuffer copy = ask(url, StoreMessages.SEND_PATH, COPY_NANOS, named, ticket);
      receiver.receive(copy.getLong(), out, url);
      return described(copy);
    } catch (RequestFailed refused) {
      if (!refused.unknownPath) {
        throw refused;
      }
    }
    return download(url, named, out);
  }

  private static Copy described(ByteBuffer copy) {
    return new Copy(
        copy.getLong(),
        new Snapshot(copy.getLong(), copy.getLong(), ConfState.ofVoters(List.of()), Bytes.EMPTY));
  }

  /// A member of release 0.6 sends its copy only in responses.
  private Copy download(String url, long clusterId, OutputStream out)
      throws RequestFailed, IOException, StartException {
    ByteBuffer copy = ask(url, StoreMessages.PATH, COPY_NANOS, OPEN, clusterId, PACKED);
    long id = copy.getLong();
    long bytes = copy.getLong();
    for (long at = 0; at < bytes; ) {
      byte[] part = part(url, clusterId, id, at);
      if (part.length == 0) {
        throw new StartException("%s sent %d bytes of %d".formatted(url, at, bytes));
      }
      out.write(part);
      at += part.length;
    }
    return described(copy);
  }

  private byte[] part(String url, long clusterId, long id, long at) throws StartException {
    for (int tries = 1; ; tries++) {
      try {
        return ask(url, StoreMessages.PATH, StoreMessages.ANSWER_NANOS, READ, clusterId, id, at)
            .array();
      } catch (RequestFailed refused) {
        if (tries == StoreMessages.MAX_TRIES) {
          throw new StartException(
              "%s began to send its store and stopped: %s".formatted(url, refused.getMessage()),
              refused);
        }
      }
    }
  }

  @Override
  public OptionalLong term(Member member, long clusterId) {
    for (String url : member.peerUrls()) {
      try {
        ByteBuffer term =
            ask(url, StoreMessages.PATH, StoreMessages.ANSWER_NANOS, StoreMessages.TERM, clusterId);
        return OptionalLong.of(term.getLong());
      } catch (RequestFailed refused) {
        // The next URL may work.
      }
    }
    return OptionalLong.empty();
  }

  private ByteBuffer ask(String url, String path, long timeoutNanos, long... request)
      throws RequestFailed {
    PeerClient.Response response;
    try {
      response =
          cluster
              .client()
              .call(
                  URI.create(url),
                  "POST",
                  path,
                  StoreMessages.numbers(request),
                  StoreMessages.CONTENT_TYPE,
                  timeoutNanos,
                  MAX_ANSWER_BYTES)
              .join();
    } catch (CompletionException failure) {
      throw new RequestFailed(String.valueOf(failure.getCause()), false);
    }
    if (response.status() != 200) {
      String why = new String(response.body(), StandardCharsets.UTF_8).strip();
      boolean unknownPath = response.status() == 404;
      throw new RequestFailed(unknownPath ? "it is no member of etcd-j" : why, unknownPath);
    }
    return ByteBuffer.wrap(response.body());
  }
}
