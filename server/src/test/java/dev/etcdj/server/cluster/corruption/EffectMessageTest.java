package dev.etcdj.server.cluster.corruption;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.state.WriteSetChecksums;
import dev.etcdj.mvcc.backend.MemoryBackend;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Guarantee: a member that has begun with a snapshot is compared from its first entry on.
class EffectMessageTest {
  private final WriteSetChecksums sums = new WriteSetChecksums();

  private List<Long> told(long... asked) {
    long[] answer = EffectMessage.numbers(EffectMessage.answer(asked, sums));
    return IntStream.range(0, answer.length / 2).mapToObj(at -> answer[2 * at]).toList();
  }

  @Test
  void theAnswerNamesWhereTheSumsBegin() {
    MemoryBackend backend = new MemoryBackend(Machine.options());
    sums.restart(990);
    for (long index = 991; index <= 1_000; index++) {
      sums.add(index, backend.begin());
    }
    assertEquals(List.of(990L, 1_000L), told(0, 512, 1_000));
    assertEquals(List.of(990L), told(0, 512, 1_024));
    assertEquals(List.of(990L, 1_000L), told(0, 990, 1_000));
    assertEquals(List.of(995L, 1_000L), told(995, 1_000));
    assertEquals(List.of(), told(0, 512));
  }
}
