package dev.etcdj.core.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.statemachine.apply.ScriptedRaft;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantees how long streams outlive their leader: three looks in a row, one per election timeout
/// (WATCH-101).
class LeaderMonitorTest {
  private static final long ELECTION_NANOS = 1_000;
  private static final List<String> NO_LEADER = List.of("etcdserver: no leader");

  private final AtomicLong nanos = new AtomicLong();
  private final ScriptedRaft raft = new ScriptedRaft();
  private final Timers timers = new Timers(nanos::get, () -> {});
  private final OpenStreams streams = new OpenStreams();
  private final RecordingCall<RangeRequest> stream =
      new RecordingCall<>(this, RangeRequest.getDefaultInstance(), new ArrayList<>());
  private boolean quorumIsConnected = true;

  @BeforeEach
  void watch() {
    var _ = new LeaderMonitor(raft, () -> quorumIsConnected, timers, ELECTION_NANOS, streams);
  }

  private void look() {
    nanos.addAndGet(ELECTION_NANOS);
    while (timers.doWork()) {}
  }

  @Test
  void streamsEndAtTheThirdLookWithoutALeader() {
    streams.add(stream, true, true);
    raft.follow(0, 2);
    look();
    look();
    assertEquals(List.of(), stream.errors);
    look();
    assertEquals(NO_LEADER, stream.errors);
    // Each is told once.
    for (int i = 0; i < 4; i++) {
      look();
    }
    assertEquals(NO_LEADER, stream.errors);
  }

  @Test
  void aLeaderInBetweenBeginsTheCountAnew() {
    streams.add(stream, true, true);
    raft.follow(0, 2);
    look();
    look();
    raft.follow(7, 3);
    look();
    raft.follow(0, 4);
    look();
    look();
    assertEquals(List.of(), stream.errors);
    look();
    assertEquals(NO_LEADER, stream.errors);
  }

  @Test
  void streamsOutlastAStalledDiskUntilTheMemberIsCutOffToo() {
    streams.add(stream, true, true);
    raft.follow(0, 2);
    raft.syncStallNanos = ELECTION_NANOS;
    for (int i = 0; i < 10; i++) {
      look();
    }
    quorumIsConnected = false;
    look();
    look();
    assertEquals(List.of(), stream.errors);
    look();
    assertEquals(NO_LEADER, stream.errors);
  }

  @Test
  void aStreamThatHasGoneIsNotTold() {
    streams.add(stream, true, true);
    streams.remove(stream);
    raft.follow(0, 2);
    look();
    look();
    look();
    assertEquals(List.of(), stream.errors);
  }
}
