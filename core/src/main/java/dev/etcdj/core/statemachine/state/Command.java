package dev.etcdj.core.statemachine.state;

import dev.etcdj.mvcc.txn.TxnOp;
import dev.etcdj.proto.leasepb.Lease;
import dev.etcdj.proto.membershippb.ClusterMemberAttrSetRequest;
import dev.etcdj.proto.membershippb.ClusterVersionSetRequest;
import dev.etcdj.proto.membershippb.DowngradeInfoSetRequest;
import dev.etcdj.proto.status.EtcdException;
import java.util.List;

/// The decoded request of a normal log entry, which the state machine executes.
public sealed interface Command {
  /// Puts one key.
  record Put(TxnOp.Put op) implements Command {}

  /// Deletes a key or a range of keys.
  record DeleteRange(TxnOp.DeleteRange op) implements Command {}

  /// @param cost bytes counted against the quota; 0 when neither branch puts anything (KV-121)
  record Txn(dev.etcdj.mvcc.txn.Txn txn, long cost) implements Command {}

  /// A read that went through the log. Only old versions of etcd wrote such entries.
  record Range(dev.etcdj.mvcc.txn.RangeQuery query) implements Command {}

  /// Sets the compacted revision.
  record Compact(long revision) implements Command {}

  /// @param isTtlDecided whether the proposer has raised `ttlSeconds` to its minimum (LEASE-13)
  record LeaseGrant(long id, long ttlSeconds, boolean isTtlDecided) implements Command {
    public LeaseGrant(long id, long ttlSeconds) {
      this(id, ttlSeconds, false);
    }
  }

  /// Revokes a lease and deletes its keys.
  record LeaseRevoke(long id) implements Command {}

  /// @param leases only the ID and the remaining TTL of each lease are set
  record LeaseCheckpoint(List<Lease> leases) implements Command {}

  /// Lists, activates or deactivates alarms. `action` and `kind` are raw protobuf enum numbers,
  /// because an alarm of an unknown type can be stored (MAINT-33).
  record Alarm(int action, long memberId, int kind) implements Command {}

  /// Publishes a member's name and client URLs.
  record MemberAttributes(ClusterMemberAttrSetRequest request) implements Command {}

  /// Sets the cluster version.
  record ClusterVersion(ClusterVersionSetRequest request) implements Command {}

  /// Starts or ends a downgrade.
  record Downgrade(DowngradeInfoSetRequest request) implements Command {}

  /// Reads or changes users and roles.
  record Auth(AuthCommand request) implements Command {}

  /// Has no effect on any member.
  record Nothing() implements Command {}

  /// A malformed request, which every member refuses with the same error. A request that passed
  /// validation never decodes to this.
  record Invalid(EtcdException cause) implements Command {}
}
