package dev.etcdj.core.consensus.peer;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Calls another member on an HTTP path that etcd-j adds to etcd's peer protocol. Thread-safe, and
/// never blocks.
///
/// A query is a read-only call. Its body names the intended receiver, because another member or
/// cluster may have taken over the URL:
///
/// ```
/// query = cluster ID, ID of the receiving member, arguments     8 bytes each, big-endian
/// ```
public record MemberCalls(Membership membership, PeerCalls peers) {
  /// The outcome of a call.
  public sealed interface Reply {}

  /// The other member responded with status 200 and this body.
  public record Served(ByteBuffer body) implements Reply {}

  /// The other member responded with status 404. It does not serve the path, because it runs etcd
  /// or an earlier release of etcd-j.
  public record Unsupported() implements Reply {}

  /// The other member refused the call, or did not respond.
  ///
  /// @param status the HTTP status of the refusal, or 0 if there was no response in time
  public record Failed(int status) implements Reply {}

  /// Returns all voters except this member.
  public List<Member> otherVoters() {
    return membership.members().stream()
        .filter(member -> !member.learner() && member.id() != membership.self())
        .toList();
  }

  /// Returns a variant that may send a request again when the connection breaks. Use it only for
  /// requests that do no harm when they arrive twice or out of order.
  public MemberCalls repeatable() {
    return new MemberCalls(membership, peers.repeatable());
  }

  /// Posts `body` to the member `to`, at any one of its peer URLs.
  ///
  /// @param done receives the outcome; it is called once, on any thread, and must not block
  public void post(Member to, String path, byte[] body, long timeoutNanos, Consumer<Reply> done) {
    peers.post(
        to.peerUrls(),
        path,
        body,
        timeoutNanos,
        (status, response) ->
            done.accept(
                switch (status) {
                  case 200 -> new Served(ByteBuffer.wrap(response));
                  case 404 -> new Unsupported();
                  default -> new Failed(status);
                }));
  }

  /// Posts a read-only request with numeric arguments to the member `to`, which handles it with
  /// [#serve]. The request changes nothing, so it may be sent again when the connection breaks.
  public void query(
      Member to, String path, List<Long> arguments, long timeoutNanos, Consumer<Reply> done) {
    ByteBuffer query = ByteBuffer.allocate(queryBytes(arguments.size()));
    query.putLong(membership.clusterId()).putLong(to.id());
    arguments.forEach(query::putLong);
    repeatable().post(to, path, query.array(), timeoutNanos, done);
  }

  /// Responds to a request that another member sent with [#query]. The status is 400 if the request
  /// is malformed or meant for another member or cluster.
  ///
  /// @param arguments the number of 8-byte arguments that the request must have
  /// @param handler receives the arguments and returns the response body, or null for status 503
  public void serve(
      byte[] request,
      int arguments,
      PeerCalls.ResponseCallback callback,
      Function<ByteBuffer, byte @Nullable []> handler) {
    ByteBuffer query = ByteBuffer.wrap(request);
    if (request.length != queryBytes(arguments)
        || query.getLong() != membership.clusterId()
        || query.getLong() != membership.self()) {
      callback.done(400, new byte[0]);
      return;
    }
    byte[] response = handler.apply(query);
    if (response == null) {
      callback.done(503, new byte[0]);
    } else {
      callback.done(200, response);
    }
  }

  private static int queryBytes(int arguments) {
    return (2 + arguments) * Long.BYTES;
  }
}
