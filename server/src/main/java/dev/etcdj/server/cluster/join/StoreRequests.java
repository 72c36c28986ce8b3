package dev.etcdj.server.cluster.join;

import dev.etcdj.core.membership.Member;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.server.durable.RunningCluster;
import dev.etcdj.server.durable.StartException;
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
record StoreRequests(PeerClient client) implements RunningCluster {
  private static final long ANSWER_NANOS = 10_000_000_000L;

  /// The other member writes the whole copy before it responds.
  private static final long COPY_NANOS = 3_600_000_000_000L;

  private static final int MAX_ANSWER_BYTES = 2 * StoreRoute.PART_BYTES;
  private static final int MAX_TRIES = 5;

  /// A member refused a request or did not respond. The message names the cause.
  private static final class RequestFailed extends Exception {
    private static final long serialVersionUID = 1L;

    RequestFailed(String why) {
      super(why);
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
    return members.stream().filter(new RemoteCluster(client)::runsTooOld).toList();
  }

  private Copy copyFrom(String url, long clusterId, OutputStream out)
      throws RequestFailed, IOException, StartException {
    long named = clusterId == 0 ? new RemoteCluster(client).clusterIdAt(url) : clusterId;
    ByteBuffer copy = ask(url, COPY_NANOS, StoreRoute.OPEN, named, StoreRoute.PACKED);
    long id = copy.getLong();
    long bytes = copy.getLong();
    long cluster = copy.getLong();
    Snapshot metadata =
        new Snapshot(copy.getLong(), copy.getLong(), ConfState.ofVoters(List.of()), Bytes.EMPTY);
    for (long at = 0; at < bytes; ) {
      byte[] part = part(url, cluster, id, at);
      if (part.length == 0) {
        throw new StartException("%s sent %d bytes of %d".formatted(url, at, bytes));
      }
      out.write(part);
      at += part.length;
    }
    return new Copy(cluster, metadata);
  }

  private byte[] part(String url, long cluster, long id, long at) throws StartException {
    for (int tries = 1; ; tries++) {
      try {
        return ask(url, ANSWER_NANOS, StoreRoute.READ, cluster, id, at).array();
      } catch (RequestFailed refused) {
        if (tries == MAX_TRIES) {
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
        return OptionalLong.of(ask(url, ANSWER_NANOS, StoreRoute.TERM, clusterId).getLong());
      } catch (RequestFailed refused) {
        // The next URL may work.
      }
    }
    return OptionalLong.empty();
  }

  private ByteBuffer ask(String url, long timeoutNanos, long... request) throws RequestFailed {
    ByteBuffer body = ByteBuffer.allocate(Long.BYTES * request.length);
    body.asLongBuffer().put(request);
    PeerClient.Response response;
    try {
      response =
          client
              .call(
                  URI.create(url),
                  "POST",
                  StoreRoute.PATH,
                  body.array(),
                  "application/octet-stream",
                  timeoutNanos,
                  MAX_ANSWER_BYTES)
              .join();
    } catch (CompletionException failure) {
      throw new RequestFailed(String.valueOf(failure.getCause()));
    }
    if (response.status() != 200) {
      String why = new String(response.body(), StandardCharsets.UTF_8).strip();
      throw new RequestFailed(response.status() == 404 ? "it is no member of etcd-j" : why);
    }
    return ByteBuffer.wrap(response.body());
  }
}
