package dev.etcdj.core.statemachine.state;

import dev.etcdj.core.membership.Member;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.proto.authpb.Permission;
import dev.etcdj.proto.etcdserverpb.AlarmMember;
import dev.etcdj.proto.status.EtcdException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// What came of a command: the same on every member, except that only the proposer looks.
public sealed interface ApplyResult {
  /// Nothing was changed. Or the change was made, but over the quota (KV-122) or with a result that
  /// is too large for this member.
  record Refused(EtcdException error) implements ApplyResult {}

  /// A put, delete or transaction was executed.
  record Executed(OpResult result) implements ApplyResult {}

  /// The compacted revision is set, or was already (`refusal`).
  ///
  /// @param physicalDone completes when the physical work so far is done, which its caller may then
  ///     make durable; with an [EtcdException] for the client when another store takes this one's
  ///     place before
  record Compacted(
      long revision, @Nullable EtcdException refusal, CompletableFuture<Void> physicalDone)
      implements ApplyResult {}

  /// A lease stands.
  record Granted(long revision, long id, long ttlSeconds) implements ApplyResult {}

  /// A lease is gone, with its keys.
  record Revoked(long revision) implements ApplyResult {}

  /// Alarms asked for or changed.
  record Alarms(long revision, List<AlarmMember> alarms) implements ApplyResult {}

  /// Users or roles are as asked for.
  record AuthDone(long revision) implements ApplyResult {}

  /// Whether authentication is on, and how often users and roles have changed.
  record AuthStatus(long revision, boolean enabled, long authRevision) implements ApplyResult {}

  /// Somebody has logged in.
  ///
  /// @param authRevision at which he did
  /// @param token stands for him on every member; empty when the proposer asked for none
  record LoggedIn(long revision, String user, long authRevision, String token)
      implements ApplyResult {}

  /// Names of users or roles.
  record Names(long revision, List<String> names) implements ApplyResult {}

  /// What a role grants.
  record RolePermissions(long revision, List<Permission> permissions) implements ApplyResult {}

  /// The members after a change.
  record Members(List<Member> members) implements ApplyResult {}

  /// Done, with nothing to say.
  record Done() implements ApplyResult {}

  /// The one [Done].
  Done DONE = new Done();
}
