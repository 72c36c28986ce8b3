package dev.etcdj.server.api.eventloop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.server.transport.call.LoopScheduler;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: a task that throws disconnects its own call and no other.
class CallLoopTest {
  @Test
  void aFailedTaskDisconnectsItsCall() {
    EmbeddedChannel channel = new EmbeddedChannel();
    LoopScheduler scheduler = LoopScheduler.of(channel.eventLoop());
    List<String> events = new ArrayList<>();
    CallLoop failing = new CallLoop(scheduler, () -> events.add("disconnected"));
    CallLoop other = new CallLoop(scheduler, () -> events.add("the other disconnected"));
    Runnable task =
        () -> {
          throw new OutOfMemoryError("no buffer");
        };

    failing.enqueue(task);
    other.enqueue(() -> failing.execute(task));
    other.enqueue(() -> events.add("served"));
    channel.runPendingTasks();

    assertEquals(List.of("disconnected", "disconnected", "served"), events);
    assertEquals(failing.thread(), other.thread());
  }
}
