package dev.etcdj.server.api.login;

import dev.etcdj.server.consensus.propose.Timers;
import dev.etcdj.server.statemachine.state.AuthStore;
import java.time.InstantSource;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// What a member takes as proof of who somebody is.
public record Credentials(Passwords passwords, TokenProvider tokens) {
  /// What both kinds of proof need from outside.
  ///
  /// @param nanoClock monotonic
  /// @param wallClock for tokens that name the time at which they end
  /// @param random fills with what nobody can guess
  /// @param executor for what takes long; refuses when it is full
  public record Seams(
      LongSupplier nanoClock,
      InstantSource wallClock,
      Consumer<byte[]> random,
      Executor executor) {}

  /// Before the apply loop runs.
  ///
  /// @param bcryptCost of new passwords
  /// @param users whose logins are followed
  public static Credentials of(
      TokenOptions options, int bcryptCost, AuthStore users, Timers timers, Seams seams) {
    Passwords passwords = new Passwords(bcryptCost, seams.executor(), seams.random());
    return switch (options) {
      case TokenOptions.Simple simple -> {
        SimpleTokens tokens =
            new SimpleTokens(simple.ttlNanos(), seams.nanoClock(), seams.random());
        users.listen(tokens);
        timers.every(SimpleTokens.SWEEP_NANOS, tokens::sweep);
        yield new Credentials(passwords, tokens);
      }
      case TokenOptions.Jwt jwt ->
          new Credentials(
              passwords, new JwtTokens(jwt.options(), seams.wallClock(), seams.executor()));
    };
  }
}
