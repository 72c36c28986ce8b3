package dev.etcdj.client.concurrency;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.Compare;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.Kv;
import dev.etcdj.client.kv.Op;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.kv.TxnRequest;
import dev.etcdj.client.transport.Futures;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// One attempt of an [Stm] transaction. It sees the store at the revision of its first read, and
/// its own writes. It can read 128 keys and write 128, unless `--max-txn-ops` is raised.
///
/// ```java
/// txn.put(copy, txn.get(original).orElse(ByteString.EMPTY));
/// ```
///
/// Thread: only the one that runs the transaction.
public final class StmTransaction {
  private final Kv kv;

  /// What was read or written; empty: the key does not exist.
  private final Map<ByteString, Optional<ByteString>> values = new HashMap<>();

  private final List<Compare> unchanged = new ArrayList<>();
  private final Map<ByteString, Op> writes = new LinkedHashMap<>();

  /// Of all reads; 0 before the first.
  private long revision;

  StmTransaction(Kv kv) {
    this.kv = kv;
  }

  /// Returns the value of `key`, or empty if the key does not exist.
  public Optional<ByteString> get(ByteString key) throws InterruptedException {
    Optional<ByteString> known = values.get(key);
    if (known != null) {
      return known;
    }
    GetResponse response =
        Futures.await(kv.get(GetRequest.of(KeyRange.single(key)).withRevision(revision)));
    if (revision == 0) {
      revision = response.header().revision();
    }
    Optional<KeyValue> pair = response.kvs().stream().findFirst();
    long modRevision = pair.map(KeyValue::modRevision).orElse(0L);
    unchanged.add(Compare.key(key, Compare.Relation.EQUAL, new Compare.ModRevision(modRevision)));
    Optional<ByteString> value = pair.map(KeyValue::value);
    values.put(key, value);
    return value;
  }

  /// Sets a key when the transaction commits.
  public void put(ByteString key, ByteString value) {
    put(key, value, 0);
  }

  /// Sets a key when the transaction commits, and attaches it to `lease` unless that is 0.
  public void put(ByteString key, ByteString value, long lease) {
    values.put(key, Optional.of(value));
    writes.put(key, PutRequest.of(key, value).withLease(lease));
  }

  /// Deletes a key when the transaction commits.
  public void delete(ByteString key) {
    values.put(key, Optional.empty());
    writes.put(key, DeleteRequest.of(KeyRange.single(key)));
  }

  /// Returns false after a conflict. Reads alone have none: they all saw one revision.
  boolean commit() throws InterruptedException {
    return writes.isEmpty()
        || Futures.await(kv.txn(new TxnRequest(unchanged, List.copyOf(writes.values()), List.of())))
            .succeeded();
  }
}
