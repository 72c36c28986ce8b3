package dev.etcdj.core.service.kv;

import com.google.protobuf.ByteString;
import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.pipeline.Access;
import dev.etcdj.core.pipeline.CallErrors;
import dev.etcdj.core.pipeline.FlowControl;
import dev.etcdj.core.pipeline.StreamCall;
import dev.etcdj.core.pipeline.StreamHandler;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.wire.Commands;
import dev.etcdj.core.statemachine.wire.KeyRanges;
import dev.etcdj.core.statemachine.wire.Replies;
import dev.etcdj.core.statemachine.wire.StoredKeyValue;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.mvcc.txn.RangeResult;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Serves one `RangeStream` call, which returns a range as a series of chunks (KV-55..61). The
/// handler reads a chunk from the store only when the transport's send queue has capacity. So
/// chunks do not accumulate in memory, and no read transaction stays open while the client is slow.
final class RangeStreamHandler implements StreamHandler<RangeRequest>, ReadCallback, Runnable {
  private static final long FIRST_CHUNK_KEYS = 10;

  private final KvOperations.RangeStream operation;
  private final StreamCall call;
  private final Access access;
  private @Nullable RangeRequest request;
  private @Nullable RangeQuery query;
  private AuthInfo principal = AuthInfo.NONE;
  private boolean queued;

  /// True while a chunk is being read from the store. The read may run on another thread.
  private boolean reading;

  // The next four fields are set when the first chunk is sent. All later chunks are read at
  // `revision`. `headerRevision` and `count` are sent with the last chunk.
  private boolean started;
  private long revision;
  private long headerRevision;
  private long count;

  private long remainingKeys;
  private long chunkKeys = FIRST_CHUNK_KEYS;
  private ByteString nextKey = ByteString.EMPTY;

  RangeStreamHandler(KvOperations.RangeStream operation, StreamCall call, Access access) {
    this.operation = operation;
    this.call = call;
    this.access = access;
    call.request(2);
  }

  @Override
  public void onRequest(RangeRequest received) {
    request = received;
  }

  @Override
  public void onHalfClose() {
    RangeRequest received = request;
    if (received == null) {
      call.fail(new EtcdException(RpcError.Code.INTERNAL, "half-closed without a request"));
      return;
    }
    Validation.rangeStream(received);
    if (received.getSerializable()) {
      begin();
    } else {
      operation.readIndex.await(call.readWhileOpen(this));
    }
  }

  /// Authorizes the caller and starts to send chunks. Called on any thread when this member has
  /// applied the log up to the read index, or up to the entry that created the caller's token.
  @Override
  public void ready() {
    call.loop().execute(this::begin);
  }

  @Override
  public void failed(EtcdException error) {
    call.failed(error);
  }

  private void begin() {
    RangeRequest received = request;
    AuthInfo authorized =
        call.hasEnded() || received == null
            ? null
            : access.authorizeStream(operation, received, call, this);
    if (authorized == null || received == null) {
      return;
    }
    principal = authorized;
    call.permit().setKey(received.getKey());
    call.sendHeaders();
    query = Commands.query(received);
    nextKey = received.getKey();
    remainingKeys = received.getLimit() > 0 ? received.getLimit() : Long.MAX_VALUE;
    onReady();
  }

  /// Queues [#run] as a low-priority task, to read and send the next chunk. If this method sent the
  /// chunk itself, the transport would call it again as soon as the chunk was flushed, and the
  /// other calls on the event loop would not get to run.
  @Override
  public void onReady() {
    if (!queued) {
      queued = true;
      call.permit().enqueueBackground(this);
    }
  }

  /// Reads the next chunk if the transport's send queue has capacity. The call's permit chooses the
  /// thread that reads the store, and then calls [#send] on the event loop.
  @Override
  public void run() {
    queued = false;
    RangeQuery original = query;
    if (original == null || reading || nextKey.isEmpty() || call.hasEnded() || !call.isReady()) {
      return;
    }
    // If the range is not sorted by key, the chunk that reaches the request's limit reads one extra
    // key. etcd also sorts limit + 1 keys, and then returns the first limit of them (KV-48).
    boolean sortsOneMore = !original.sort().isKeyOrder() && remainingKeys <= chunkKeys;
    RangeQuery chunk =
        chunk(original, sortsOneMore ? remainingKeys + 1 : Math.min(chunkKeys, remainingKeys));
    KvStore store = operation.state.kv();
    boolean needsCount = !started;
    reading = true;
    try {
      call.permit()
          .readChunk(
              maxBytes -> store.rangeChunk(chunk, maxBytes, needsCount),
              result -> send(original, result));
    } catch (RuntimeException e) {
      CallErrors.failCall(call, operation.name(), e);
    }
  }

  private void send(RangeQuery original, RangeResult result) {
    reading = false;
    FlowControl flowControl = call.permit().flowControl();
    // If no memory is available, the chunk is dropped and read again after onReady.
    if (flowControl.reserve(result.kvs().stream().mapToLong(kv -> kv.length).sum())) {
      sendChunk(original, result);
      flowControl.releaseUnused();
      onReady();
    }
  }

  private void sendChunk(RangeQuery original, RangeResult result) {
    if (!started) {
      started = true;
      // All chunks are read at one revision: the requested revision, or the store's revision at the
      // first chunk if the request has none (KV-57).
      revision = original.revision() > 0 ? original.revision() : result.revision();
      headerRevision = result.revision();
      count = result.count();
    }
    List<byte[]> kvs = ChunkOrder.sort(result.kvs(), original, remainingKeys);
    boolean more = result.more() || kvs.size() < result.kvs().size();
    remainingKeys -= kvs.size();
    boolean last = !more || remainingKeys == 0 || kvs.isEmpty();
    if (last) {
      // Fail if users or roles have changed since the caller was authorized. This is checked only
      // before the last chunk (KV-61).
      Access.requireCurrentAuthRevision(principal, operation.state);
    }
    Replies.Range reply =
        last
            ? new Replies.Range(operation.headers.encode(headerRevision), kvs, more, count)
            : new Replies.Range(null, kvs, false, 0);
    call.send(Replies.Wrapped.chunk(reply));
    if (last) {
      call.complete();
      return;
    }
    // The next chunk starts after the greatest key of this chunk. etcd instead continues after the
    // key that is last in the requested sort order, and so can repeat or skip keys.
    nextKey = KeyRanges.after(StoredKeyValue.key(result.kvs().getLast()));
    adjustChunkKeys(reply.serializedSize());
  }

  private RangeQuery chunk(RangeQuery original, long keys) {
    return RangeQuery.of(nextKey, original.rangeEnd())
        .withRevision(started ? revision : original.revision())
        .withLimit(keys)
        .withKeysOnly(!ChunkOrder.needsValues(original))
        .withCountOnly(original.countOnly());
  }

  /// Doubles or halves the number of keys per chunk, to keep a chunk near the maximum request size
  /// (KV-60).
  private void adjustChunkKeys(int bytes) {
    int target = operation.maxRequestBytes;
    if (bytes < target / 2) {
      chunkKeys = Math.min(chunkKeys * 2, Integer.MAX_VALUE);
    } else if (bytes > 2L * target) {
      chunkKeys = Math.max(1, chunkKeys / 2);
    }
  }
}
