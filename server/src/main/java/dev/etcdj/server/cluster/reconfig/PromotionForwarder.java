package dev.etcdj.server.cluster.reconfig;

import dev.etcdj.core.consensus.propose.ProposalCallback;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.transport.peer.PeerClient;
import io.netty.handler.codec.http.HttpHeaderNames;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Asks the leader to promote a learner, over the peer port, and again while there is no final
/// answer (CLUS-100). Any thread; nothing blocks.
///
/// The request is repeatable, because a voter never becomes a learner again.
public final class PromotionForwarder {
  /// What follows is the learner's id in decimal.
  public static final String PATH = "/members/promote/";

  /// What a leader says of a member that votes already.
  public static final String NOT_LEARNER = "membership: can only promote a learner member";

  /// What a leader says of an id that it does not know.
  public static final String NOT_FOUND = "membership: ID not found";

  private static final long PAUSE_NANOS = 100_000_000L;
  private static final int MAX_ANSWER_BYTES = 1 << 20;

  private final Post post;
  private final RaftHandle raft;
  private final Membership membership;
  private final Timers timers;
  private final long timeoutNanos;
  private final LongSupplier nanoClock;

  /// Asks one member once.
  @FunctionalInterface
  public interface Post {
    /// @param answer receives null when there was none; any thread
    void send(
        List<String> peerUrls,
        String path,
        @Nullable String token,
        long timeoutNanos,
        Consumer<PeerClient.@Nullable Response> answer);

    /// By the peers' HTTP.
    static Post by(PeerClient client) {
      return (urls, path, token, timeoutNanos, answer) ->
          client
              .call(
                  urls,
                  "POST",
                  path,
                  new byte[0],
                  headers -> {
                    if (token != null) {
                      headers.set(HttpHeaderNames.AUTHORIZATION, token);
                    }
                  },
                  timeoutNanos,
                  MAX_ANSWER_BYTES)
              .whenComplete((response, _) -> answer.accept(response));
    }
  }

  /// @param timeoutNanos for all attempts together
  public PromotionForwarder(
      Post post,
      RaftHandle raft,
      Membership membership,
      Timers timers,
      long timeoutNanos,
      LongSupplier nanoClock) {
    this.post = post;
    this.raft = raft;
    this.membership = membership;
    this.timers = timers;
    this.timeoutNanos = timeoutNanos;
    this.nanoClock = nanoClock;
  }

  void forward(long id, @Nullable String token, ProposalCallback callback) {
    new Forward(id, token, callback, nanoClock.getAsLong() + timeoutNanos).round();
  }

  private final class Forward {
    private final long id;
    private final @Nullable String token;
    private final ProposalCallback callback;
    private final long deadline;

    /// Whether an earlier attempt may have promoted the member. Attempts never overlap.
    private boolean mayHavePromoted;

    Forward(long id, @Nullable String token, ProposalCallback callback, long deadline) {
      this.id = id;
      this.token = token;
      this.callback = callback;
      this.deadline = deadline;
    }

    void round() {
      Member leader = membership.member(raft.view().leader());
      ask(leader == null ? List.of() : leader.peerUrls());
    }

    private void ask(List<String> urls) {
      long left = deadline - nanoClock.getAsLong();
      if (left <= 0) {
        callback.onProposalResult(new ApplyResult.Refused(RpcError.TIMEOUT.exception()));
      } else if (urls.isEmpty()) {
        var _ = timers.after(Math.min(left, PAUSE_NANOS), this::round);
      } else {
        post.send(
            urls,
            PATH + Long.toUnsignedString(id),
            token,
            left,
            response -> {
              ApplyResult result = response == null ? null : result(response, mayHavePromoted);
              if (result == null) {
                mayHavePromoted = true;
                ask(List.of());
              } else {
                callback.onProposalResult(result);
              }
            });
      }
    }
  }

  /// Null when another attempt may come to something else.
  private static @Nullable ApplyResult result(
      PeerClient.Response response, boolean mayHavePromoted) {
    String text = new String(response.body(), StandardCharsets.UTF_8);
    if (mayHavePromoted && response.status() == 412 && text.contains(NOT_LEARNER)) {
      // A refusal would tell the client that its request has changed nothing.
      return new ApplyResult.Refused(RpcError.TIMEOUT.exception());
    }
    return switch (response.status()) {
      case 200 -> members(response.body());
      case 404 -> new ApplyResult.Refused(RpcError.MEMBER_NOT_FOUND.exception());
      case 412 ->
          text.contains(RpcError.LEARNER_NOT_READY.text())
              ? new ApplyResult.Refused(RpcError.LEARNER_NOT_READY.exception())
              : text.contains(NOT_LEARNER)
                  ? new ApplyResult.Refused(RpcError.MEMBER_NOT_LEARNER.exception())
                  : null;
      default -> null;
    };
  }

  private static ApplyResult members(byte[] json) {
    try {
      return new ApplyResult.Members(MemberJson.decodeList(json));
    } catch (IllegalArgumentException e) {
      return new ApplyResult.Refused(
          new EtcdException(RpcError.Code.UNKNOWN, String.valueOf(e.getMessage())));
    }
  }
}
