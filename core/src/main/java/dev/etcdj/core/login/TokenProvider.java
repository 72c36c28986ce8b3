package dev.etcdj.core.login;

import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Issues tokens to users that have logged in, and looks up the user of a token. Thread-safe.
public interface TokenProvider {
  /// Returns the random part of a new token. The caller puts the prefix into the login entry that
  /// it proposes to Raft, so that every member creates the same token. The prefix is empty for
  /// tokens that members do not store, such as JWTs.
  String newPrefix();

  /// Passes the token for a successful login to `callback`, immediately or later, on any thread.
  ///
  /// @throws dev.etcdj.proto.status.EtcdException if this member cannot issue a token
  void issue(ApplyResult.LoggedIn login, Consumer<String> callback);

  /// Returns the user that `token` identifies, or null if the token is not valid.
  ///
  /// @param authRevision the current auth revision
  @Nullable AuthInfo find(String token, long authRevision);

  /// Returns the Raft log index of the login entry that created `token`, as the token states it.
  /// Returns 0 if the token contains no index.
  long creationIndex(String token);
}
