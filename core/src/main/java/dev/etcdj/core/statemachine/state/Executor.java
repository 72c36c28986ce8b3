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

/// Changes the state by one entry, in one write batch that also moves the consistent index
/// (RAFT-121). A refusal leaves nothing behind but the index. Reads no clock, randomness or
/// configuration, so that every member does the same.
@OwnedBy("apply-loop")
public final class Executor {
  private final ReplicatedState state;
  // Term in the backend's `meta` bucket; 0 when it may be anything, as after a snapshot.
  private long stampedTerm;
  private final EffectSums effects = new EffectSums();

  /// The size of the entry that is executed next.
  private long entryBytes;

  public Executor(ReplicatedState state) {
    this.state = state;
  }

  /// Tells the size of the entry that is executed next; see [WriteBatch#setEntryBytes].
  public void nextEntryBytes(long bytes) {
    entryBytes = bytes;
  }

  /// @param who asks, as the header of the entry says
  public ApplyResult execute(Command command, AuthInfo who, long index, long term) {
    EtcdException refusal = refusal(command, who);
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
      case Command.Invalid invalid -> refused(invalid.why(), index, term);
    };
  }

  /// CORRUPT, then NOSPACE, then permission (KV-23, KV-123, KV-125).
  private @Nullable EtcdException refusal(Command command, AuthInfo who) {
    if (state.alarms().corrupt() && stopsWhenCorrupt(command)) {
      return RpcError.CORRUPT.exception();
    }
    if (state.alarms().noSpace() && cost(command) > 0) {
      return RpcError.NO_SPACE.exception();
    }
    AuthState auth = state.auth().current();
    return auth.enabled()
        ? auth.refusal(who, CommandPermissions.of(command), state.leases())
        : null;
  }

  private static boolean stopsWhenCorrupt(Command command) {
    return switch (command) {
      // A transaction that is replicated writes, or holds others (KV-94, KV-96).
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

  /// Bytes counted against the quota (KV-121).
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

  /// Not RESOURCE_EXHAUSTED, which clients take for a refusal that they may retry.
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

  /// Changes parts other than the keys.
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

  /// A change between the members' records and raft's consent.
  private record PendingChange(WriteBatch batch, ClusterMembership.Applied applied) {}

  private @Nullable PendingChange pendingChange;

  /// Applies a committed change to the members. The entry ends with [#finishConfChange].
  ///
  /// @return the change to put into force in raft
  public ConfChange beginConfChange(ConfChange change) {
    WriteBatch batch = state.backend().begin();
    ClusterMembership.Applied applied = state.membership().apply(change, batch);
    pendingChange = new PendingChange(batch, applied);
    return applied.effective();
  }

  /// The change that [#beginConfChange] gave is in force.
  public ApplyResult finishConfChange(ConfState inForce, long index, long term) {
    PendingChange done = pendingChange;
    if (done == null) {
      throw new InvariantViolation("no configuration change is pending");
    }
    pendingChange = null;
    stamp(done.batch(), index, term);
    Meta.putConfState(done.batch(), StoredJson.confState(inForce));
    done.batch().publish();
    state.membership().inForce(done.applied().effective());
    EtcdException refusal = done.applied().refusal();
    return refusal != null
        ? new ApplyResult.Refused(refusal)
        : new ApplyResult.Members(state.membership().members());
  }

  // ---- the place in the log ---------------------------------------------------------------------

  private ApplyResult refused(EtcdException why, long index, long term) {
    moveIndex(index, term);
    return new ApplyResult.Refused(why);
  }

  /// Adds the entry's place to the batch that holds its effects.
  private void stamp(WriteBatch batch, long index, long term) {
    effects.add(index, batch);
    batch.setEntryBytes(entryBytes);
    entryBytes = 0;
    if (term == stampedTerm) {
      Meta.putConsistentIndex(batch, index);
    } else {
      Meta.putApplied(batch, index, term);
      stampedTerm = term;
    }
  }

  /// Goes on from what the backend holds now.
  ///
  /// @param index of the last entry whose effects it holds
  public void resume(long index) {
    stampedTerm = 0;
    effects.restart(index);
  }

  /// What the entries have changed since then.
  public EffectSums effects() {
    return effects;
  }

  /// For entries without effects.
  public void moveIndex(long index, long term) {
    WriteBatch batch = state.backend().begin();
    stamp(batch, index, term);
    batch.publish();
  }
}
