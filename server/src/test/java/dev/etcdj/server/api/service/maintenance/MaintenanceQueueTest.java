package dev.etcdj.server.api.service.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.core.pipeline.RecordingCall;
import dev.etcdj.proto.etcdserverpb.HashRequest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: maintenance calls wait in order, and one that was cancelled never starts.
class MaintenanceQueueTest {
  private final MaintenanceQueue queue = new MaintenanceQueue(1);
  private final List<Integer> started = new ArrayList<>();

  private RecordingCall<HashRequest> begin(int number) {
    var call = new RecordingCall<>(number, HashRequest.getDefaultInstance(), List.of());
    queue.begin(call, () -> started.add(number));
    return call;
  }

  @Test
  void callsWaitUpToTheLimitOfTheQueue() {
    begin(0).end();
    begin(1).end();
    for (int i = 2; i < 1_026; i++) {
      assertEquals(List.of(), begin(i).errors);
    }
    assertEquals(List.of("etcdserver: too many requests"), begin(-1).errors);
    assertEquals(List.of(0), started);
    queue.end();
    queue.end();
    assertEquals(List.of(0, 2, 3), started);
  }
}
