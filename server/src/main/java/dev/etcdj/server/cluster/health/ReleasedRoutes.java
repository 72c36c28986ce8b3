package dev.etcdj.server.cluster.health;

import dev.etcdj.core.consensus.peer.MemberCalls;
import dev.etcdj.core.consensus.peer.MemberCalls.Failed;
import dev.etcdj.core.consensus.peer.MemberCalls.Reply;
import dev.etcdj.core.consensus.peer.MemberCalls.Served;
import dev.etcdj.core.consensus.peer.MemberCalls.Unsupported;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.server.cluster.health.MemberState.Disk;
import java.nio.ByteBuffer;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The routes on which releases up to 0.4.0 ask for parts of a [MemberState]. Any thread.
///
/// | route | argument | response |
/// |---|---|---|
/// | `/members/disk` | an index | the priority, and three times |
/// | `/members/leader-priority` | an index | the priority, if the disks are trusted |
/// | `/members/index-share` | | the share in bytes, as a `long` |
/// | `/members/lease-checkpoints` | | a byte: 1 if the member accepts them |
///
/// The priority is one byte. The times are `long`s: the nanoseconds since the disks were slow,
/// stalled and full. The first two routes respond with 503 if the member cannot lead, or has not
/// applied that index.
///
/// @param own this member's state
record ReleasedRoutes(MemberCalls calls, Supplier<MemberState> own, long electionNanos) {
  static final String DISK = "/members/disk";
  private static final int DISK_BYTES = 1 + 3 * Long.BYTES;

  void addTo(BiConsumer<String, PeerCalls.Handler> routes) {
    routes.accept(DISK, route(1, query -> disk(query.getLong())));
    routes.accept("/members/leader-priority", route(1, query -> priority(query.getLong())));
    routes.accept(
        "/members/index-share",
        route(0, _ -> ByteBuffer.allocate(8).putLong(own.get().indexShareBytes()).array()));
    routes.accept(
        "/members/lease-checkpoints",
        route(0, _ -> new byte[] {(byte) (own.get().acceptsCheckpoints() ? 1 : 0)}));
  }

  private PeerCalls.Handler route(int arguments, Function<ByteBuffer, byte @Nullable []> handler) {
    return (request, answer) -> calls.serve(request, arguments, answer, handler);
  }

  private byte @Nullable [] disk(long required) {
    MemberState state = own.get();
    Disk disk = state.ownDisk();
    // Those releases count a wait of half an election timeout against a voter.
    long freeNanos = 2 * disk.longestWaitNanos() < electionNanos ? disk.faultFreeNanos() : 0;
    return canLead(state, required)
        ? ByteBuffer.allocate(DISK_BYTES)
            .put((byte) state.priority())
            .putLong(freeNanos)
            .putLong(freeNanos)
            .putLong(disk.roomNanos())
            .array()
        : null;
  }

  private byte @Nullable [] priority(long required) {
    MemberState state = own.get();
    return canLead(state, required) && state.ownDisk().faultFreeNanos() >= LocalFaults.TRUST_NANOS
        ? new byte[] {(byte) state.priority()}
        : null;
  }

  private static boolean canLead(MemberState state, long required) {
    return state.priority() != MemberState.CANNOT_LEAD && state.appliedIndex() >= required;
  }

  /// Reads the reply to a query on [#DISK]; null if there was none.
  ///
  /// @param told the fitness that the member has told, else healthy
  /// @param required the query's argument
  static @Nullable MemberState stateOf(
      Reply reply, Fitness told, long required, LocalFaults thresholds) {
    return switch (reply) {
      case Served(ByteBuffer body) when body.remaining() >= DISK_BYTES -> {
        int priority = body.get();
        long sinceSlow = body.getLong();
        long sinceStalled = body.getLong();
        long sinceFull = body.getLong();
        Fitness fitness = told;
        if (sinceFull < MemberHealth.PERIOD_NANOS) {
          fitness = Fitness.FULL;
        } else if (sinceStalled < MemberHealth.PERIOD_NANOS) {
          fitness = Fitness.STALLED;
        }
        // They do not tell how long a wait was.
        long wait = sinceSlow < 2 * thresholds.stallNanos ? thresholds.electionNanos : 0;
        yield MemberState.ofOtherProgram(
            fitness, required, priority, new Disk(wait, sinceSlow, sinceFull));
      }
      case Failed(int status) when status == 503 ->
          MemberState.ofOtherProgram(told, 0, MemberState.CANNOT_LEAD, null);
      case Unsupported _ -> MemberState.ETCD;
      case Served _, Failed _ -> null;
    };
  }
}
