package dev.etcdj.core.statemachine.state;

import dev.etcdj.core.membership.Member;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.proto.authpb.Permission;
import dev.etcdj.proto.etcdserverpb.AlarmMember;
import dev.etcdj.proto.status.EtcdException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// The result of executing a [Command]. Every member computes the result, but only the member that
/// proposed the command uses it to respond to the client.
public sealed interface ApplyResult {
  /// The client gets `error`. The command has changed nothing, except in two cases where a write
  /// takes effect and still fails: the write exceeded the quota (KV-122), or the key-values that it
  /// returns exceed this member's size limit.
  record Refused(EtcdException error) implements ApplyResult {}

  /// A put, delete or transaction was executed.
  record Executed(OpResult result) implements ApplyResult {}

  /// The result of a compaction request. If `refusal` is not null, the request was refused and the
  /// compacted revision did not change.
  ///
  /// @param physicalDone completes when this compaction and all earlier ones have removed their old
  ///     revisions from the backend. The caller may then commit the backend to make the removal
  ///     durable. The future fails with an [EtcdException] for the client if a snapshot replaces
  ///     the store first.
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

  /// The result of an auth status request: whether authentication is enabled, and the auth
  /// revision.
  record AuthStatus(long revision, boolean enabled, long authRevision) implements ApplyResult {}

  /// A user has logged in.
  ///
  /// @param authRevision the auth revision at the time of the login
  /// @param token the simple token, which identifies the user on every member; empty if the
  ///     proposing member requested no simple token
  record LoggedIn(long revision, String user, long authRevision, String token)
      implements ApplyResult {}

  /// A list of user names or role names. It is a view of the immutable auth state, so that many
  /// results take no more heap than one.
  record Names(long revision, Collection<String> names) implements ApplyResult {}

  /// The permissions of a role.
  record RolePermissions(long revision, List<Permission> permissions) implements ApplyResult {}

  /// The members of the cluster after a configuration change.
  record Members(List<Member> members) implements ApplyResult {}

  /// The command succeeded and returns no data.
  record Done() implements ApplyResult {}

  /// The shared instance of [Done].
  Done DONE = new Done();
}
