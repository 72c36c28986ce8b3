package dev.etcdj.client.blocking;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.CompactResponse;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.DeleteResponse;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.kv.Kv;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.kv.PutResponse;
import dev.etcdj.client.kv.TxnRequest;
import dev.etcdj.client.kv.TxnResponse;
import dev.etcdj.client.transport.Futures;

/// [Kv] with blocking methods. [BlockingClient] describes their errors.
///
/// ```java
/// BlockingKv kv = client.blocking().kv();
/// long revision = kv.put(key, value).header().revision();
/// ```
///
/// Thread: safe.
public final class BlockingKv {
  private final Kv kv;

  BlockingKv(Kv kv) {
    this.kv = kv;
  }

  /// Waits for [Kv#get(GetRequest)].
  public GetResponse get(GetRequest request) throws InterruptedException {
    return Futures.await(kv.get(request));
  }

  /// Waits for [Kv#get(ByteString)].
  public GetResponse get(ByteString key) throws InterruptedException {
    return Futures.await(kv.get(key));
  }

  /// Waits for [Kv#getStreamed(GetRequest)].
  public GetResponse getStreamed(GetRequest request) throws InterruptedException {
    return Futures.await(kv.getStreamed(request));
  }

  /// Waits for [Kv#put(PutRequest)].
  public PutResponse put(PutRequest request) throws InterruptedException {
    return Futures.await(kv.put(request));
  }

  /// Waits for [Kv#put(ByteString, ByteString)].
  public PutResponse put(ByteString key, ByteString value) throws InterruptedException {
    return Futures.await(kv.put(key, value));
  }

  /// Waits for [Kv#delete(DeleteRequest)].
  public DeleteResponse delete(DeleteRequest request) throws InterruptedException {
    return Futures.await(kv.delete(request));
  }

  /// Waits for [Kv#txn(TxnRequest)].
  public TxnResponse txn(TxnRequest request) throws InterruptedException {
    return Futures.await(kv.txn(request));
  }

  /// Waits for [Kv#compact(long, boolean)].
  public CompactResponse compact(long revision, boolean physical) throws InterruptedException {
    return Futures.await(kv.compact(revision, physical));
  }
}
