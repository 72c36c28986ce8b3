package dev.etcdj.server.transport.call;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.server.admission.RequestMemory;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: large headers lose their memory only if their client is silent while others need it.
///
/// Method: a real budget, and a channel whose clock the test moves.
class HeldInputTest {
  private static final int HEAD_BYTES = 100_000;

  private final RequestMemory budget = new RequestMemory(1 << 20);
  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final HeldInput heads = new HeldInput(budget, channel, 0, channel::close);

  @BeforeEach
  void hold() {
    channel.freezeTime();
    heads.hold(HEAD_BYTES);
  }

  private void passTenSeconds() {
    channel.advanceTimeBy(10, TimeUnit.SECONDS);
    channel.runScheduledPendingTasks();
  }

  @Test
  void aSilentClientPaysOnlyWhenMemoryIsShort() {
    passTenSeconds();
    passTenSeconds();
    assertTrue(channel.isOpen());

    budget.newRequest(this).setArriving(1 << 20);
    passTenSeconds();
    assertFalse(channel.isOpen());
    assertEquals(1 << 20, budget.bytes());
  }

  /// A watch through the gateway sends nothing after its head.
  @Test
  void aCompleteHeadOutlastsABurstOfLargeRequests() {
    heads.hold(HEAD_BYTES, true);
    for (int i = 0; i < 3; i++) {
      budget.newRequest(i).reserve(400_000, ByteString.EMPTY, () -> {}, () -> {});
    }
    assertTrue(budget.isWanted());
    passTenSeconds();
    passTenSeconds();
    assertTrue(channel.isOpen());

    budget.newRequest(this).setArriving(1 << 20);
    passTenSeconds();
    assertFalse(channel.isOpen());
  }

  @Test
  void aSlowClientKeepsItsMemory() {
    budget.newRequest(this).setArriving(1 << 20);
    for (int i = 0; i < 5; i++) {
      passTenSeconds();
      heads.hold(HEAD_BYTES);
    }
    assertTrue(channel.isOpen());
    assertEquals((1 << 20) + HEAD_BYTES, budget.bytes());
  }
}
