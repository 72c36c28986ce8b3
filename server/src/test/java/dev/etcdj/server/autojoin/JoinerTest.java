package dev.etcdj.server.autojoin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.server.autojoin.JoinMessages.Sender;
import dev.etcdj.server.autojoin.JoinMessages.Status;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.consensus.propose.Timers;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: the founder forms no cluster while a listed peer runs and has not said that it is
/// empty, even if the wanted size excludes that peer.
class JoinerTest {
  private static final String FOUNDER_URL = "http://m0:2380";

  @ParameterizedTest
  @CsvSource({
    "is down, 0, t, 1",
    "is empty, 200, t, 1",
    "runs without auto-join, 404, t, 0",
    "has another token, 200, other, 0",
  })
  void withASizeOfOne(String peer, int code, String token, int clustersFormed) throws Exception {
    ServerConfig config =
        ServerConfig.builder()
            .identity(c -> c.name("m0").advertisePeerUrls(List.of(URI.create(FOUNDER_URL))))
            .cluster(
                c ->
                    c.initialMembers("m0=" + FOUNDER_URL + ",m1=http://m1:2380")
                        .token("t")
                        .autoJoin(join -> join.enabled(true).insecure(true)))
            .build();
    byte[] status =
        JoinMessages.encode(new Status(new Sender("m1", token, FOUNDER_URL), 7, 1, null));
    AtomicLong now = new AtomicLong();
    Timers timers = new Timers(now::get, () -> {});
    List<Joiner.Decision> decisions = new ArrayList<>();
    new Joiner(
            config,
            (_, _, _, _, answer) -> answer.done(code, status),
            size -> size.accept(1),
            timers,
            () -> 1)
        .decide(decisions::add);

    for (int step = 0; step < 100; step++) {
      now.addAndGet(100_000_000L);
      var _ = timers.doWork();
    }
    assertEquals(
        clustersFormed,
        decisions.stream().filter(Joiner.Decision.Form.class::isInstance).count(),
        peer);
  }
}
