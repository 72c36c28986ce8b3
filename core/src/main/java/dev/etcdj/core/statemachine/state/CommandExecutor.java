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

/// Executes the command of one log entry, in one write batch that also advances the consistent
/// index (RAFT-121). A refused command changes only the consistent index. This class reads no
/// clock, randomness or configuration, so that every member gets the same result.
///
/// `txn.commit()` and `batch.publish()` only make a write batch visible in memory. The thread
/// `backend` writes the batch to disk later. If the member crashes before that write, the member
/// applies the entry again from the WAL when it restarts.
@OwnedBy("apply-loop")
public final class CommandExecutor {
  private final ReplicatedState state;
  // The Raft term that was last written to the bucket `meta`. It is 0 after `resume`, so that the
  // next entry writes its term again.
  private long writtenTerm;
  private final WriteSetChecksums checksums = new WriteSetChecksums();

  /// The size of the log entry that is executed next.
  private long entryBytes;

  public CommandExecutor(ReplicatedState state) {
    this.state = state;
  }

  /// Sets the size of the log entry that is executed next. The backend uses the size to limit how
  /// much of the log a restart must replay; see [WriteBatch#setEntryBytes].
  public void setNextEntryBytes(long bytes) {
    entryBytes = bytes;
  }

  /// Executes or refuses the command of the log entry with `index` and `term`. In both cases, the
  /// consistent index advances to `index`.
  ///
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
  /// KV-125). Returns the error for the client, or null if the command may run.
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
      // Every transaction is refused like a write. A transaction goes through the Raft log only if
      // it contains a write or a nested transaction (KV-94, KV-96).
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

  /// Returns the bytes that `command` counts against the storage quota (KV-121).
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

  /// Runs a put, a delete or a transaction in one write transaction. `txn.commit()` publishes the
  /// changes in memory and notifies watchers; the thread `backend` writes the changes to disk
  /// later.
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
    writeConsistentIndex(txn.batch(), index, term);
    txn.commit();
    return outcome;
  }

  /// Returns the error for a write that was applied, but whose result is too large to return. The
  /// gRPC code is INTERNAL and not RESOURCE_EXHAUSTED, because clients would assume that a request
  /// with RESOURCE_EXHAUSTED had no effect, and would retry it.
  private static ApplyResult resultTooLarge(long revision) {
    return new ApplyResult.Refused(
        new EtcdException(
            RpcError.Code.INTERNAL,
            "etcdserver: the request was applied at revision "
                + revision
                + ", but the key-values that it returns exceed the member's limit \"write_result\""));
  }

  private ApplyResult read(Command.Range range, long index, long term) {
    advanceConsistentIndex(index, term);
    try {
      return new ApplyResult.Executed(new OpResult.Range(state.kv().range(range.query())));
    } catch (EtcdException e) {
      return new ApplyResult.Refused(e);
    }
  }

  /// Runs an operation that creates no new revision of keys, and therefore needs only a write batch
  /// and no write transaction. Then advances the consistent index and publishes the batch.
  private ApplyResult change(Function<WriteBatch, ApplyResult> operation, long index, long term) {
    WriteBatch batch = state.backend().begin();
    ApplyResult result;
    try {
      result = operation.apply(batch);
    } catch (EtcdException e) {
      return refused(e, index, term);
    }
    writeConsistentIndex(batch, index, term);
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
    writeConsistentIndex(txn.batch(), index, term);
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

  /// A configuration change that has been applied to the membership, but not yet to Raft.
  private record PendingChange(WriteBatch batch, ClusterMembership.Applied applied) {}

  private @Nullable PendingChange pendingChange;

  /// Applies a committed configuration change to the membership. The caller must then apply the
  /// returned change to Raft, and call [#finishConfChange].
  ///
  /// @return the change that Raft must apply; a no-op if `change` was refused
  public ConfChange beginConfChange(ConfChange change) {
    WriteBatch batch = state.backend().begin();
    ClusterMembership.Applied applied = state.membership().apply(change, batch);
    pendingChange = new PendingChange(batch, applied);
    return applied.effective();
  }

  /// Completes a configuration change: stores `confState`, advances the consistent index and
  /// publishes the write batch. Call this after Raft has applied the change that [#beginConfChange]
  /// returned.
  public ApplyResult finishConfChange(ConfState confState, long index, long term) {
    PendingChange done = pendingChange;
    if (done == null) {
      throw new InvariantViolation("no configuration change is pending");
    }
    pendingChange = null;
    writeConsistentIndex(done.batch(), index, term);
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
    advanceConsistentIndex(index, term);
    return new ApplyResult.Refused(cause);
  }

  /// Writes `index` to `batch` as the consistent index, and also `term` if the term has changed.
  /// First adds the batch to the write-set checksums, which must not include those two rows.
  private void writeConsistentIndex(WriteBatch batch, long index, long term) {
    checksums.add(index, batch);
    batch.setEntryBytes(entryBytes);
    entryBytes = 0;
    if (term == writtenTerm) {
      Meta.putConsistentIndex(batch, index);
    } else {
      Meta.putApplied(batch, index, term);
      writtenTerm = term;
    }
  }

  /// Prepares this executor to continue from the backend's current contents. Call this at startup
  /// and after a snapshot is installed.
  ///
  /// @param index the log index of the last entry that has been applied to the backend
  public void resume(long index) {
    writtenTerm = 0;
    checksums.restart(index);
  }

  /// Returns the checksums of the rows that log entries have written since the last [#resume].
  public WriteSetChecksums writeSetChecksums() {
    return checksums;
  }

  /// Advances the consistent index for an entry that writes nothing else.
  public void advanceConsistentIndex(long index, long term) {
    WriteBatch batch = state.backend().begin();
    writeConsistentIndex(batch, index, term);
    batch.publish();
  }
}
