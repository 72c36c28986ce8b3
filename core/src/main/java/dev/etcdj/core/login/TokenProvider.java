package dev.etcdj.core.login;

import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Makes tokens for those who have logged in, and knows whom a token stands for. Any thread.
public interface TokenProvider {
  /// Begins the token of somebody who logs in now; empty when the log has no part in making it.
  String newPrefix();

  /// Hands over the token of somebody who has logged in, now or later, on any thread.
  ///
  /// @throws dev.etcdj.proto.status.EtcdException when this member cannot make any
  void issue(ApplyResult.LoggedIn login, Consumer<String> token);

  /// Whom `token` stands for, or null.
  ///
  /// @param authRevision in force now
  @Nullable AuthInfo find(String token, long authRevision);

  /// Index of the entry that made `token`, 0 when no entry did.
  long madeAt(String token);
}
