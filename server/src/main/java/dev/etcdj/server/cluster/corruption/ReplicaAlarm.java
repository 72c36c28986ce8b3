package dev.etcdj.server.cluster.corruption;

import dev.etcdj.core.consensus.peer.MemberCalls;
import dev.etcdj.core.consensus.peer.MemberCalls.Served;
import dev.etcdj.core.consensus.peer.MemberCalls.Unsupported;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.membership.Member;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// Takes the place of CORRUPT for a replica, because that alarm stops the writes of all members.
/// The leader tells a learner that it differs. A replica then stops, and for any other learner the
/// alarm is raised. A learner that does not respond is found again by the next check.
///
/// ```
/// argument = 1 if a second voter confirms the leader's data, else 0
/// response = a byte: 1 from a replica, else 0
/// ```
///
/// @param alarm raises CORRUPT for a member, or for 0
public record ReplicaAlarm(MemberCalls calls, LongConsumer alarm) {
  /// Where a learner is told.
  public static final String PATH = "/members/differs";

  private static final long TIMEOUT_NANOS = 5_000_000_000L;

  /// @param id of the member that differs, or 0 for the whole cluster
  /// @param confirmed whether two voters agree that it differs. If not, the leader may be the
  ///     damaged one, so a replica keeps its data.
  public void accuse(long id, boolean confirmed) {
    Member member = calls.membership().member(id);
    if (member == null || !member.learner()) {
      alarm.accept(id);
      return;
    }
    calls.query(
        member,
        PATH,
        List.of(confirmed ? 1L : 0L),
        TIMEOUT_NANOS,
        reply -> {
          if (reply instanceof Unsupported || reply.equals(new Served(ByteBuffer.allocate(1)))) {
            alarm.accept(id);
          }
        });
  }

  /// Returns the handler of [#PATH].
  ///
  /// @param end stops this member
  public PeerCalls.Handler route(Consumer<Throwable> end) {
    return (request, answer) ->
        calls.serve(
            request,
            1,
            answer,
            query -> {
              boolean isReplica = calls.membership().isReplica();
              if (isReplica) {
                end.accept(new ReplicaDiffersException(query.getLong() == 1));
              }
              return new byte[] {(byte) (isReplica ? 1 : 0)};
            });
  }
}
