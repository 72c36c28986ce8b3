package dev.etcdj.server.api.login;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.login.Credentials;
import dev.etcdj.core.login.Passwords;
import dev.etcdj.core.login.SimpleTokens;
import dev.etcdj.core.statemachine.state.AuthStore;
import java.time.InstantSource;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Builds the [Credentials] that `--auth-token` selects.
public final class Logins {
  private Logins() {}

  /// @param nanoClock monotonic
  /// @param wallClock for tokens that state their expiry time
  /// @param random fills an array with cryptographically secure bytes
  /// @param executor hashes passwords and signs tokens; it rejects tasks when it is full
  public record Dependencies(
      LongSupplier nanoClock,
      InstantSource wallClock,
      Consumer<byte[]> random,
      Executor executor) {}

  /// Call it before the apply loop runs, because simple tokens are created by applied entries.
  ///
  /// @param bcryptCost for new passwords
  public static Credentials credentials(
      TokenOptions options, int bcryptCost, AuthStore users, Timers timers, Dependencies uses) {
    Passwords passwords = new Passwords(bcryptCost, uses.executor(), uses.random());
    return switch (options) {
      case TokenOptions.Simple simple -> {
        SimpleTokens tokens = new SimpleTokens(simple.ttlNanos(), uses.nanoClock(), uses.random());
        users.listen(tokens);
        timers.every(SimpleTokens.SWEEP_NANOS, tokens::sweep);
        yield new Credentials(passwords, tokens);
      }
      case TokenOptions.Jwt jwt ->
          new Credentials(
              passwords, new JwtTokens(jwt.options(), uses.wallClock(), uses.executor()));
    };
  }
}
