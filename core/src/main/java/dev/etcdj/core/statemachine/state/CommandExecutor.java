package dev.etcdj.core.statemachine.state;

import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.mvcc.WriteTxn;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.proto.check.InvariantViolation;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.etcdserverpb.AlarmMember;
import dev.etcdj.proto.leasepb.Lease;
import dev.etcdj.proto.membershippb.ClusterMemberAttrSetRequest;
import dev.etcdj.proto.membershippb.ClusterVersionSetRequest;
import dev.etcdj.proto.membershippb.DowngradeInfoSetRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.ConfState;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Executes the command of one entry, in one write batch that also advances the consistent index
/// (RAFT-121). A refused command changes only that index. This class reads no clock, randomness or
/// configuration, so that every member gets the same result.
@OwnedBy("apply-loop")
public final class CommandExecutor {
  private final ReplicatedState state;
  // The term that was last written to the `meta` bucket; 0 if unknown, such as after a snapshot.
  private long stampedTerm;
  private final WriteSetChecksums checksums = new WriteSetChecksums();

  /// The size of the entry that is executed next.
  private long entryBytes;

  public CommandExecutor(ReplicatedState state) {
    this.state = state;
  }

  /// Sets the size of the entry that is executed next; see [WriteBatch#setEntryBytes].
  public void setNextEntryBytes(long bytes) {
    entryBytes = bytes;
  }

  /// @param principal the user in the entry's header, whose permissions are checked
  public ApplyResult execute(Command command, AuthInfo principal, long index, long term) {
    EtcdException refusal = refusal(command, principal);
    if (refusal != null) {
      return refused(refusal, index, term);
    }
    return switch (command) {
      case Command.Put put -> write(txn -> txn.put(put.op()), index, term);
      case Command.DeleteRange delete -> write(txn -> txn.deleteRange(delete.op()), index, term);
      case Command.Txn txn -> write(write -> write.txn(txn.txn()), index, term);
      case Command.Range range -> read(range, index, term);
      case Command.Compact compact ->
          change(batch -> compact(compact.revision(), batch), index, term);
      case Command.LeaseGrant grant -> change(batch -> grant(grant, batch), index, term);
      case Command.LeaseRevoke revoke -> revoke(revoke.id(), index, term);
      case Command.LeaseCheckpoint checkpoint ->
          change(batch -> checkpoint(checkpoint.leases(), batch), index, term);
      case Command.Alarm alarm -> change(batch -> alarm(alarm, batch), index, term);
      case Command.MemberAttributes attributes ->
          change(batch -> publishMember(attributes.request(), batch), index, term);
      case Command.ClusterVersion version ->
          change(batch -> setVersion(version.request(), batch), index, term);
      case Command.Downgrade downgrade ->
          change(batch -> setDowngrade(downgrade.request(), batch), index, term);
      case Command.Auth auth ->
          change(
              batch -> state.auth().apply(auth.request(), index, state.kv().revision(), batch),
              index,
              term);
      case Command.Nothing _ -> change(_ -> ApplyResult.DONE, index, term);
      case Command.Invalid invalid -> refused(invalid.cause(), index, term);
    };
  }

  /// Checks the CORRUPT alarm, the NOSPACE alarm and the permissions, in this order (KV-23, KV-123,
  /// KV-125). Returns null if the command may run.
  private @Nullable EtcdException refusal(Command command, AuthInfo principal) {
    if (state.alarms().corrupt() && isRefusedWhenCorrupt(command)) {
      return RpcError.CORRUPT.exception();
    }
    if (state.alarms().noSpace() && cost(command) > 0) {
      return RpcError.NO_SPACE.exception();
    }
    AuthState auth = state.auth().current();
    return auth.enabled()
        ? auth.refusal(principal, CommandPermissions.of(command), state.leases())
        : null;
  }

  private static boolean isRefusedWhenCorrupt(Command command) {
    return switch (command) {
      // Every replicated transaction contains a write or a nested transaction (KV-94, KV-96).
      case Command.Put _,
          Command.Txn _,
          Command.DeleteRange _,
          Command.Compact _,
          Command.LeaseGrant _,
          Command.LeaseRevoke _ ->
          true;
      case Command.Range _,
          Command.LeaseCheckpoint _,
          Command.Alarm _,
          Command.MemberAttributes _,
          Command.ClusterVersion _,
          Command.Downgrade _,
          Command.Auth _,
          Command.Nothing _,
          Command.Invalid _ ->
          false;
    };
  }

  /// Returns the bytes that `command` counts against the quota (KV-121).
  public static long cost(Command command) {
    return switch (command) {
      case Command.Put put -> RequestCost.of(put.op());
      case Command.Txn txn -> txn.cost();
      case Command.LeaseGrant _ -> RequestCost.LEASE_BYTES;
      case Command.DeleteRange _,
          Command.Range _,
          Command.Compact _,
          Command.LeaseRevoke _,
          Command.LeaseCheckpoint _,
          Command.Alarm _,
          Command.MemberAttributes _,
          Command.ClusterVersion _,
          Command.Downgrade _,
          Command.Auth _,
          Command.Nothing _,
          Command.Invalid _ ->
          0;
    };
  }

  private ApplyResult write(Function<WriteTxn, OpResult> operation, long index, long term) {
    WriteTxn txn = state.kv().beginWrite();
    OpResult result;
    try {
      result = operation.apply(txn);
    } catch (EtcdException e) {
      txn.abandon();
      return refused(e, index, term);
    }
    ApplyResult outcome =
        txn.isResultTooLarge() ? resultTooLarge(txn.revision()) : new ApplyResult.Executed(result);
    stamp(txn.batch(), index, term);
    txn.commit();
    return outcome;
  }

  /// Uses the code INTERNAL, because clients treat RESOURCE_EXHAUSTED as a refusal that is safe to
  /// retry.
  private static ApplyResult resultTooLarge(long revision) {
    return new ApplyResult.Refused(
        new EtcdException(
            RpcError.Code.INTERNAL,
            "etcdserver: the request was applied at revision "
                + revision
                + ", but the key-values that it returns exceed the member's limit \"write_result\""));
  }

  private ApplyResult read(Command.Range range, long index, long term) {
    moveIndex(index, term);
    try {
      return new ApplyResult.Executed(new OpResult.Range(state.kv().range(range.query())));
    } catch (EtcdException e) {
      return new ApplyResult.Refused(e);
    }
  }

  /// Runs an operation that needs only a write batch, and no write transaction on the keys.
  private ApplyResult change(Function<WriteBatch, ApplyResult> operation, long index, long term) {
    WriteBatch batch = state.backend().begin();
    ApplyResult result;
    try {
      result = operation.apply(batch);
    } catch (EtcdException e) {
      return refused(e, index, term);
    }
    stamp(batch, index, term);
    batch.publish();
    return result;
  }

  private ApplyResult compact(long revision, WriteBatch batch) {
    EtcdException refusal = null;
    CompletableFuture<Void> done;
    try {
      done = state.kv().compact(revision, batch);
    } catch (EtcdException e) {
      refusal = e;
      done = state.kv().compactionIdle();
    }
    return new ApplyResult.Compacted(state.kv().revision(), refusal, done);
  }

  private ApplyResult grant(Command.LeaseGrant grant, WriteBatch batch) {
    long ttl =
        grant.isTtlDecided()
            ? state.leases().grantDecided(grant.id(), grant.ttlSeconds(), batch)
            : state.leases().grant(grant.id(), grant.ttlSeconds(), batch);
    return new ApplyResult.Granted(state.kv().revision(), grant.id(), ttl);
  }

  private ApplyResult revoke(long id, long index, long term) {
    List<ByteString> keys = state.leases().detachKeys(id);
    if (keys == null) {
      return refused(RpcError.LEASE_NOT_FOUND.exception(), index, term);
    }
    if (keys.isEmpty()) {
      return change(
          batch -> {
            state.leases().remove(id, batch);
            return new ApplyResult.Revoked(state.kv().revision());
          },
          index,
          term);
    }
    WriteTxn txn = state.kv().beginWrite();
    keys.forEach(txn::deleteDetached);
    long revision = txn.revision();
    state.leases().remove(id, txn.batch());
    stamp(txn.batch(), index, term);
    txn.commit();
    state.leases().keysDeleted();
    return new ApplyResult.Revoked(revision);
  }

  private ApplyResult checkpoint(List<Lease> leases, WriteBatch batch) {
    for (Lease lease : leases) {
      state.leases().checkpoint(lease.getID(), lease.getRemainingTTL(), batch);
    }
    return ApplyResult.DONE;
  }

  private ApplyResult alarm(Command.Alarm alarm, WriteBatch batch) {
    List<AlarmMember> alarms =
        state.alarms().apply(alarm.action(), alarm.memberId(), alarm.kind(), batch);
    return new ApplyResult.Alarms(state.kv().revision(), alarms);
  }

  private ApplyResult publishMember(ClusterMemberAttrSetRequest request, WriteBatch batch) {
    state.membership().apply(request, batch);
    return ApplyResult.DONE;
  }

  private ApplyResult setVersion(ClusterVersionSetRequest request, WriteBatch batch) {
    state.membership().apply(request, batch);
    return ApplyResult.DONE;
  }

  private ApplyResult setDowngrade(DowngradeInfoSetRequest request, WriteBatch batch) {
    state.downgrade().apply(request, batch);
    return ApplyResult.DONE;
  }

  // ---- configuration changes --------------------------------------------------------------------

  /// A change that is applied to the member records, but not yet in Raft.
  private record PendingChange(WriteBatch batch, ClusterMembership.Applied applied) {}

  private @Nullable PendingChange pendingChange;

  /// Applies a committed change to the member records. The caller must then apply it in Raft and
  /// call [#finishConfChange].
  ///
  /// @return the change that Raft must apply
  public ConfChange beginConfChange(ConfChange change) {
    WriteBatch batch = state.backend().begin();
    ClusterMembership.Applied applied = state.membership().apply(change, batch);
    pendingChange = new PendingChange(batch, applied);
    return applied.effective();
  }

  /// Publishes the entry's write batch, after Raft has applied the change that [#beginConfChange]
  /// returned.
  public ApplyResult finishConfChange(ConfState confState, long index, long term) {
    PendingChange done = pendingChange;
    if (done == null) {
      throw new InvariantViolation("no configuration change is pending");
    }
    pendingChange = null;
    stamp(done.batch(), index, term);
    Meta.putConfState(done.batch(), StoredJson.confState(confState));
    done.batch().publish();
    state.membership().confChangeApplied(done.applied().effective());
    EtcdException refusal = done.applied().refusal();
    return refusal != null
        ? new ApplyResult.Refused(refusal)
        : new ApplyResult.Members(state.membership().members());
  }

  // ---- the consistent index ---------------------------------------------------------------------

  private ApplyResult refused(EtcdException cause, long index, long term) {
    moveIndex(index, term);
    return new ApplyResult.Refused(cause);
  }

  /// Adds the entry's write set to the checksums, then writes its index and term to the same batch.
  private void stamp(WriteBatch batch, long index, long term) {
    checksums.add(index, batch);
    batch.setEntryBytes(entryBytes);
    entryBytes = 0;
    if (term == stampedTerm) {
      Meta.putConsistentIndex(batch, index);
    } else {
      Meta.putApplied(batch, index, term);
      stampedTerm = term;
    }
  }

  /// Continues from the backend's current contents, at startup or after a snapshot install.
  ///
  /// @param index the index of the last entry that the backend contains
  public void resume(long index) {
    stampedTerm = 0;
    checksums.restart(index);
  }

  /// The write-set checksums of the entries that were executed since [#resume].
  public WriteSetChecksums writeSetChecksums() {
    return checksums;
  }

  /// Advances the consistent index for an entry that writes nothing else.
  public void moveIndex(long index, long term) {
    WriteBatch batch = state.backend().begin();
    stamp(batch, index, term);
    batch.publish();
  }
}
