package dev.etcdj.core.statemachine.state;

import dev.etcdj.core.membership.Member;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.proto.authpb.Permission;
import dev.etcdj.proto.etcdserverpb.AlarmMember;
import dev.etcdj.proto.status.EtcdException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// The result of a command. It is the same on every member, but only the proposing member uses it.
public sealed interface ApplyResult {
  /// The client gets an error. Nothing was changed, except in two cases: the write exceeded the
  /// quota (KV-122), or its result is too large for this member.
  record Refused(EtcdException error) implements ApplyResult {}

  /// A put, delete or transaction was executed.
  record Executed(OpResult result) implements ApplyResult {}

  /// The result of a compaction. If `refusal` is not null, the compacted revision did not change.
  ///
  /// @param physicalDone completes when all compactions so far have removed their rows; the caller
  ///     may then commit the backend to make that durable. It fails with an [EtcdException] for the
  ///     client if the store is replaced first.
  record Compacted(
      long revision, @Nullable EtcdException refusal, CompletableFuture<Void> physicalDone)
      implements ApplyResult {}

  /// A lease was granted.
  record Granted(long revision, long id, long ttlSeconds) implements ApplyResult {}

  /// A lease was revoked, and its keys were deleted.
  record Revoked(long revision) implements ApplyResult {}

  /// The alarms that were listed, activated or deactivated.
  record Alarms(long revision, List<AlarmMember> alarms) implements ApplyResult {}

  /// A request to change users, roles or the authentication setting succeeded.
  record AuthDone(long revision) implements ApplyResult {}

  /// Whether authentication is enabled, and the auth revision.
  record AuthStatus(long revision, boolean enabled, long authRevision) implements ApplyResult {}

  /// A user has logged in.
  ///
  /// @param authRevision the auth revision at the time of the login
  /// @param token identifies the user on every member; empty if the proposer requested no token
  record LoggedIn(long revision, String user, long authRevision, String token)
      implements ApplyResult {}

  /// A list of user names or role names.
  record Names(long revision, List<String> names) implements ApplyResult {}

  /// The permissions of a role.
  record RolePermissions(long revision, List<Permission> permissions) implements ApplyResult {}

  /// The members after a change.
  record Members(List<Member> members) implements ApplyResult {}

  /// The command succeeded and returns no data.
  record Done() implements ApplyResult {}

  /// The shared instance of [Done].
  Done DONE = new Done();
}
