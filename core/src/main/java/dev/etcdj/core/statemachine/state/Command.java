package dev.etcdj.core.statemachine.state;

import dev.etcdj.mvcc.txn.TxnOp;
import dev.etcdj.proto.leasepb.Lease;
import dev.etcdj.proto.membershippb.ClusterMemberAttrSetRequest;
import dev.etcdj.proto.membershippb.ClusterVersionSetRequest;
import dev.etcdj.proto.membershippb.DowngradeInfoSetRequest;
import dev.etcdj.proto.status.EtcdException;
import java.util.List;

/// A request that the state machine executes, decoded from a normal log entry (one that is not a
/// configuration change).
public sealed interface Command {
  /// Puts one key.
  record Put(TxnOp.Put op) implements Command {}

  /// Deletes a key or a range of keys.
  record DeleteRange(TxnOp.DeleteRange op) implements Command {}

  /// Executes a transaction.
  ///
  /// @param cost the bytes that the transaction counts against the storage quota; 0 if neither
  ///     branch contains a put (KV-121)
  record Txn(dev.etcdj.mvcc.txn.Txn txn, long cost) implements Command {}

  /// A range request that went through the Raft log. Only old versions of etcd wrote such entries.
  record Range(dev.etcdj.mvcc.txn.RangeQuery query) implements Command {}

  /// Compacts the key-value history up to `revision`.
  record Compact(long revision) implements Command {}

  /// Grants a lease.
  ///
  /// @param isTtlDecided whether `ttlSeconds` is final, because the proposing member has already
  ///     applied its own minimum TTL. If false, each member applies its own minimum (LEASE-13).
  record LeaseGrant(long id, long ttlSeconds, boolean isTtlDecided) implements Command {
    public LeaseGrant(long id, long ttlSeconds) {
      this(id, ttlSeconds, false);
    }
  }

  /// Revokes a lease and deletes its keys.
  record LeaseRevoke(long id) implements Command {}

  /// Stores the remaining TTLs of leases, so that a new leader does not restart their full TTLs.
  ///
  /// @param leases the leases, with only the ID and the remaining TTL set
  record LeaseCheckpoint(List<Lease> leases) implements Command {}

  /// Lists, activates or deactivates alarms. `action` and `kind` are raw protobuf enum numbers and
  /// not Java enums, because etcd also stores an alarm whose type is unknown (MAINT-33).
  record Alarm(int action, long memberId, int kind) implements Command {}

  /// Publishes a member's name and client URLs.
  record MemberAttributes(ClusterMemberAttrSetRequest request) implements Command {}

  /// Sets the cluster version.
  record ClusterVersion(ClusterVersionSetRequest request) implements Command {}

  /// Starts or ends a downgrade.
  record Downgrade(DowngradeInfoSetRequest request) implements Command {}

  /// Reads or changes users and roles.
  record Auth(AuthCommand request) implements Command {}

  /// A command that does nothing except advance the consistent index.
  record Nothing() implements Command {}

  /// A malformed request, which every member refuses with the error `cause`. A request that passed
  /// validation before it was proposed never decodes to this command.
  record Invalid(EtcdException cause) implements Command {}
}
