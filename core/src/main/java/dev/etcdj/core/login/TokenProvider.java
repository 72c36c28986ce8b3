package dev.etcdj.core.login;

import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Issues tokens to users that have logged in, and looks up the user of a token. Thread-safe.
public interface TokenProvider {
  /// Returns the random prefix of a new token, which is proposed with the login. It is empty if
  /// this kind of token is not created through the log.
  String newPrefix();

  /// Passes the token for a successful login to `callback`, immediately or later, on any thread.
  ///
  /// @throws dev.etcdj.proto.status.EtcdException if this member cannot issue a token
  void issue(ApplyResult.LoggedIn login, Consumer<String> callback);

  /// Returns the user that `token` identifies, or null if the token is not valid.
  ///
  /// @param authRevision the current auth revision
  @Nullable AuthInfo find(String token, long authRevision);

  /// Returns the index of the entry that created `token`, or 0 if no entry created it.
  long creationIndex(String token);
}
