package dev.etcdj.server.durable.defrag;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: each request is served by a run that began after it and succeeded.
class DefragmentationTest {
  private int runs;
  private Runnable duringFirstRun = () -> {};
  private final Defragmentation defragmentation =
      new Defragmentation(
          new MemoryBackend(BackendOptions.of(() -> 0, () -> {})),
          Path.of("db"),
          () -> 0,
          new Defragmentation.Listener() {
            @Override
            public void began() {
              if (++runs == 1) {
                duringFirstRun.run();
              }
            }
          });

  @Test
  void requestsThatArriveDuringARunShareTheNext() {
    List<Runnable> waiting = new ArrayList<>();
    duringFirstRun =
        () -> waiting.addAll(List.of(defragmentation.request(), defragmentation.request()));
    defragmentation.request().run();
    waiting.forEach(Runnable::run);
    assertEquals(2, runs);

    defragmentation.request().run();
    assertEquals(3, runs);
  }

  @Test
  void aRunThatFailsServesNoOtherRequest() {
    duringFirstRun =
        () -> {
          throw new IllegalStateException("failed");
        };
    Runnable waiting = defragmentation.request();
    assertThrows(IllegalStateException.class, defragmentation.request()::run);
    waiting.run();
    assertEquals(2, runs);
  }
}
