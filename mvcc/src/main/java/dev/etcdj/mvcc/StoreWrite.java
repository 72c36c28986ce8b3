package dev.etcdj.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.index.IndexEntry;
import dev.etcdj.mvcc.index.IndexRange;
import dev.etcdj.mvcc.index.IndexView;
import dev.etcdj.mvcc.index.KeyIndex;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.mvcc.schema.WireKeyValue;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.mvcc.txn.Txn;
import dev.etcdj.mvcc.txn.TxnOp;
import dev.etcdj.proto.check.Check;
import dev.etcdj.proto.check.InvariantViolation;
import dev.etcdj.proto.check.OwnedBy;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The one open write. Changes go into the writer's index and the write batch as they happen;
/// readers see neither before [#commit]. What is refused is refused before the first change,
/// because a change is never taken back.
@OwnedBy("apply-loop")
final class StoreWrite implements WriteTxn, ReadTxn {
  /// A deletion takes this many keys from the index at a time.
  private static final int DELETE_SLICE = 1_000;

  private final KvStore store;
  private final StoreState before;
  private final KeyIndex index;
  private final Backend backend;
  private final LeaseAttachments leases;
  private final WriteBatch batch;
  private final ResultReader results;

  private final WriteEvents events;

  private @Nullable ReadView view;
  private boolean ended;

  StoreWrite(
      KvStore store,
      StoreState before,
      KeyIndex index,
      Backend backend,
      LeaseAttachments leases,
      long maxResultBytes) {
    this.store = store;
    this.before = before;
    this.index = index;
    this.backend = backend;
    this.leases = leases;
    this.batch = backend.begin();
    this.events = new WriteEvents(newMain());
    this.results = new ResultReader(this, maxResultBytes);
  }

  @Override
  public WriteBatch batch() {
    return batch;
  }

  @Override
  public OpResult.Put put(TxnOp.Put put) {
    WriteChecks.checkPut(this, leases, put);
    return execute(put);
  }

  @Override
  public OpResult.DeleteRange deleteRange(TxnOp.DeleteRange delete) {
    return execute(delete);
  }

  @Override
  public void deleteDetached(ByteString key) {
    delete(key, key.toByteArray());
  }

  private void delete(ByteString key, byte[] bytes) {
    if (index.delete(bytes, newMain(), events.size())) {
      record(key, true, false, WireKeyValue.encodeTombstone(bytes));
    }
  }

  @Override
  public OpResult.Nested txn(Txn txn) {
    TxnPlan plan = TxnPlan.of(this, txn);
    WriteChecks.check(this, leases, plan.flattened());
    store.counted(plan.flattened());
    return execute(plan);
  }

  @Override
  public long revision() {
    return events.isEmpty() ? before.revision() : newMain();
  }

  @Override
  public boolean isResultTooLarge() {
    return results.isIncomplete();
  }

  boolean hasChanged() {
    return !events.isEmpty();
  }

  @Override
  public long commit() {
    end();
    long position = batch.publish();
    if (events.isEmpty()) {
      store.endUnchanged();
    } else {
      store.publish(newMain(), events);
    }
    return position;
  }

  @Override
  public void abandon() {
    Check.that(events.isEmpty(), "a write was abandoned after it had changed something");
    end();
    store.endUnchanged();
  }

  @Override
  public IndexView index() {
    return index.working();
  }

  @Override
  public long compacted() {
    return before.compacted();
  }

  @Override
  public byte[] value(long main, int sub) {
    if (main == newMain()) {
      return events.get(sub).keyValue();
    }
    ReadView from = view;
    if (from == null) {
      from = backend.read();
      view = from;
    }
    byte[] value = from.get(Bucket.KEY, RevisionKey.encode(main, sub, false));
    if (value == null) {
      throw new InvariantViolation("no value at revision " + main + "_" + sub);
    }
    return value;
  }

  private OpResult.Nested execute(TxnPlan plan) {
    List<OpResult> responses = new ArrayList<>(plan.ops().size());
    int child = 0;
    for (TxnOp op : plan.ops()) {
      responses.add(
          switch (op) {
            case TxnOp.Range range -> new OpResult.Range(results.range(range.query()));
            case TxnOp.Put put -> execute(put);
            case TxnOp.DeleteRange delete -> execute(delete);
            case TxnOp.Nested ignored -> execute(plan.nested().get(child++));
          });
    }
    return new OpResult.Nested(revision(), plan.succeeded(), responses);
  }

  private OpResult.Put execute(TxnOp.Put put) {
    byte[] key = put.key().toByteArray();
    ByteString value = put.value();
    long lease = put.lease();
    WireKeyValue stored = put.ignoreValue() || put.ignoreLease() ? stored(key) : null;
    if (stored != null) {
      value = put.ignoreValue() ? stored.value() : value;
      lease = put.ignoreLease() ? stored.lease() : lease;
    }
    KeyIndex.Put change = index.put(key, newMain(), events.size(), value.size());
    byte[] previous =
        put.prevKv() && !change.created()
            ? results.value(change.previousMain(), change.previousSub())
            : null;
    byte[] raw =
        WireKeyValue.encode(key, change.create(), newMain(), change.version(), value, lease);
    // A new key is attached to no lease yet, so there is nothing to detach.
    if (!put.ignoreLease() && (lease != 0 || !change.created())) {
      leases.attach(put.key(), lease);
    }
    record(put.key(), false, change.created(), raw);
    return new OpResult.Put(revision(), previous);
  }

  /// The key's newest put, if the key exists. It is not read through `results`, because the new
  /// state depends on it.
  private @Nullable WireKeyValue stored(byte[] key) {
    IndexEntry entry = new IndexEntry();
    return index.working().find(key, IndexView.NEWEST, entry)
        ? WireKeyValue.parse(value(entry.modMain(), entry.modSub()))
        : null;
  }

  private OpResult.DeleteRange execute(TxnOp.DeleteRange delete) {
    List<byte[]> keys = new ArrayList<>();
    List<byte[]> previous = new ArrayList<>();
    int earlier = events.size();
    ByteString from = delete.key();
    do {
      keys.clear();
      index
          .working()
          .scan(
              IndexRange.of(from, delete.rangeEnd()),
              IndexView.NEWEST,
              entry -> {
                keys.add(entry.key());
                if (delete.prevKv()) {
                  previous.add(results.value(entry.modMain(), entry.modSub()));
                }
                return keys.size() < DELETE_SLICE;
              });
      for (byte[] key : keys) {
        from = UnsafeByteOperations.unsafeWrap(key);
        leases.attach(from, 0);
        delete(from, key);
      }
    } while (keys.size() == DELETE_SLICE);
    return new OpResult.DeleteRange(revision(), events.size() - earlier, previous);
  }

  private void record(ByteString key, boolean delete, boolean created, byte[] raw) {
    int sub = events.size();
    batch.put(Bucket.KEY, RevisionKey.encode(newMain(), sub, delete), raw);
    events.append(key, delete, created, raw);
  }

  private long newMain() {
    return before.revision() + 1;
  }

  private void end() {
    Check.that(!ended, "write ended twice");
    ended = true;
    if (view != null) {
      view.close();
    }
  }
}
