package dev.etcdj.simulation.overload;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/// A connection of writers. Its event loop reads its requests in slices, between the work of all
/// other connections and watch streams on that loop.
final class Connection {
  private static final long READ_NANOS = 10_000;
  private static final long READ_NANOS_PER_BYTE = 4;
  private static final long RESPONSE_NANOS = 10_000;

  private record Request(long nanos, Runnable read) {}

  final ModelMember member;
  private final ModelMember.Worker loop;
  private final Queue<Request> unread = new ArrayDeque<>();
  private boolean reading;

  Connection(ModelMember member) {
    this.member = member;
    this.loop = member.nextLoop();
  }

  void request(int bytes, Runnable read) {
    unread.add(new Request(member.loopSlowdown * (READ_NANOS + bytes * READ_NANOS_PER_BYTE), read));
    if (!reading) {
      nextSlice();
    }
  }

  private void nextSlice() {
    List<Request> slice = new ArrayList<>();
    long nanos = 0;
    while (!unread.isEmpty() && nanos < ModelMember.SLICE_NANOS) {
      slice.add(unread.remove());
      nanos += slice.getLast().nanos();
    }
    reading = !slice.isEmpty();
    if (reading) {
      loop.run(
          nanos,
          () -> {
            slice.forEach(request -> request.read().run());
            nextSlice();
          });
    }
  }

  void respond(Runnable sent) {
    loop.run(member.loopSlowdown * RESPONSE_NANOS, sent);
  }
}
