package dev.etcdj.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.etcdj.client.cluster.ClusterMember;
import dev.etcdj.client.cluster.Member;
import dev.etcdj.client.transport.Limits;
import dev.etcdj.client.transport.MessageLimits;
import dev.etcdj.client.transport.Pings;
import dev.etcdj.client.transport.TokenSource;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: code that uses the client's first names compiles, and means the same as the present
/// names do.
@SuppressWarnings("deprecation")
final class DeprecatedApiTest {
  @Test
  void theFirstConstructorLeavesLaterSettingsAtTheirDefaults() {
    TokenSource tokens =
        new TokenSource() {
          @Override
          public String token() {
            return "token";
          }

          @Override
          public void rejected(String token) {}
        };
    Duration connect = Duration.ofSeconds(3);
    assertEquals(
        ClientConfig.to("a:1")
            .withConnectTimeout(connect)
            .withCallTimeout(null)
            .withLimits(new MessageLimits(1, 2))
            .withTokens(tokens),
        new ClientConfig(
            List.of("a:1"), connect, null, Pings.DEFAULT, new Limits(1, 2), null, tokens));
    assertNull(TokenSource.NONE.token());
  }

  @Test
  void limitsKeepTheirSizes() {
    ClientConfig config = ClientConfig.to("a:1").withLimits(new Limits(1, 2));
    assertEquals(new MessageLimits(1, 2), config.limits());
    assertEquals(MessageLimits.DEFAULT, config.withLimits(Limits.DEFAULT).limits());
  }

  @Test
  void aClusterMemberConverts() {
    Member member = Member.of(new ClusterMember(7, "", List.of("peer"), List.of(), true));
    assertEquals(new Member(7, "", List.of("peer"), List.of(), true), member);
    assertFalse(member.started());
  }
}
