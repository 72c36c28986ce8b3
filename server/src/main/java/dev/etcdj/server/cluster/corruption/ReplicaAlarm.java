package dev.etcdj.server.cluster.corruption;

import dev.etcdj.server.consensus.peer.MemberCalls;
import dev.etcdj.server.consensus.peer.MemberCalls.Failed;
import dev.etcdj.server.consensus.peer.MemberCalls.Unsupported;
import dev.etcdj.server.consensus.peer.PeerServer;
import dev.etcdj.server.membership.Member;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// Takes the place of CORRUPT for a replica, because that alarm stops the writes of all members.
/// The leader tells a learner that it differs. A replica then stops, and for any other learner the
/// alarm is raised. A learner that does not respond is found again by the next check.
///
/// @param alarm raises CORRUPT for a member, or for 0
public record ReplicaAlarm(MemberCalls calls, LongConsumer alarm) implements LongConsumer {
  /// Where a learner is told. It responds with 503 if it is no replica.
  public static final String PATH = "/members/differs";

  private static final long TIMEOUT_NANOS = 5_000_000_000L;

  @Override
  public void accept(long id) {
    Member member = calls.membership().member(id);
    if (member == null || !member.learner()) {
      alarm.accept(id);
      return;
    }
    calls.query(
        member,
        PATH,
        List.of(),
        TIMEOUT_NANOS,
        reply -> {
          if (reply instanceof Unsupported || reply.equals(new Failed(503))) {
            alarm.accept(id);
          }
        });
  }

  /// Returns the handler of [#PATH].
  ///
  /// @param end stops this member
  public PeerServer.Answering route(Consumer<Throwable> end) {
    return (request, answer) ->
        calls.serve(
            request,
            0,
            answer,
            _ -> {
              if (!calls.membership().isReplica()) {
                return null;
              }
              end.accept(MemberCorruptException.ofReplica());
              return new byte[0];
            });
  }
}
