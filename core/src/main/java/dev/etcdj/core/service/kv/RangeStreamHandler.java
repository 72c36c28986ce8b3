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

/// One `RangeStream`: reads a chunk whenever the client has room for one, so nothing piles up and
/// no snapshot of the store is held meanwhile (KV-55..61).
final class RangeStreamHandler implements StreamHandler<RangeRequest>, ReadCallback, Runnable {
  private static final long FIRST_CHUNK_KEYS = 10;

  private final KvOperations.RangeStream operation;
  private final StreamCall call;
  private final Access access;
  private @Nullable RangeRequest request;
  private @Nullable RangeQuery query;
  private AuthInfo who = AuthInfo.NONE;
  private boolean queued;

  /// Whether a chunk is being read, which another thread may do.
  private boolean reading;

  // Set by the first chunk: what is read, what the last chunk tells, and where to go on.
  private boolean begun;
  private long revision;
  private long headerRevision;
  private long count;
  private long left;
  private long chunkKeys = FIRST_CHUNK_KEYS;
  private ByteString from = ByteString.EMPTY;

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
      operation.readIndex.await(this);
    }
  }

  /// What is acknowledged may be read, or the caller can be recognised.
  @Override
  public void ready() {
    call.loop().execute(this::begin);
  }

  @Override
  public void failed(EtcdException why) {
    call.failed(why);
  }

  private void begin() {
    RangeRequest received = request;
    AuthInfo admitted =
        call.hasEnded() || received == null
            ? null
            : access.admitted(operation, received, call, this);
    if (admitted == null || received == null) {
      return;
    }
    who = admitted;
    call.permit().setKey(received.getKey());
    call.open();
    query = Commands.query(received);
    from = received.getKey();
    left = received.getLimit() > 0 ? received.getLimit() : Long.MAX_VALUE;
    onReady();
  }

  /// Waits for its turn: what is sent from here would make room, and so on without end.
  @Override
  public void onReady() {
    if (!queued) {
      queued = true;
      call.permit().enqueueBackground(this);
    }
  }

  /// Sends a chunk if there is room for one.
  @Override
  public void run() {
    queued = false;
    RangeQuery asked = query;
    if (asked == null || reading || from.isEmpty() || call.hasEnded() || !call.isReady()) {
      return;
    }
    // KV-48: the chunk that reaches the limit sorts one more key than it returns.
    boolean sortsOneMore = !asked.sort().isKeyOrder() && left <= chunkKeys;
    RangeQuery chunk = chunk(asked, sortsOneMore ? left + 1 : Math.min(chunkKeys, left));
    KvStore store = operation.state.kv();
    boolean counts = !begun;
    reading = true;
    try {
      call.permit()
          .readChunk(
              maxBytes -> store.rangeChunk(chunk, maxBytes, counts), result -> send(asked, result));
    } catch (RuntimeException e) {
      CallErrors.thrown(call, operation.name(), e);
    }
  }

  private void send(RangeQuery asked, RangeResult result) {
    reading = false;
    FlowControl flowControl = call.permit().flowControl();
    // Without memory the chunk is dropped, and read again after onReady.
    if (flowControl.reserve(result.kvs().stream().mapToLong(kv -> kv.length).sum())) {
      sendChunk(asked, result);
      flowControl.releaseUnused();
      onReady();
    }
  }

  private void sendChunk(RangeQuery asked, RangeResult result) {
    if (!begun) {
      begun = true;
      // An older revision stays as asked, the current one is pinned (KV-57).
      revision = asked.revision() > 0 ? asked.revision() : result.revision();
      headerRevision = result.revision();
      count = result.count();
    }
    List<byte[]> kvs = ChunkOrder.sort(result.kvs(), asked, left);
    boolean more = result.more() || kvs.size() < result.kvs().size();
    left -= kvs.size();
    boolean last = !more || left == 0 || kvs.isEmpty();
    if (last) {
      // KV-61
      Access.requireCurrent(who, operation.state);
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
    // etcd goes on after the last key in the sorted order, which repeats or skips keys.
    from = KeyRanges.after(StoredKeyValue.key(result.kvs().getLast()));
    adjust(reply.serializedSize());
  }

  private RangeQuery chunk(RangeQuery asked, long keys) {
    return RangeQuery.of(from, asked.rangeEnd())
        .withRevision(begun ? revision : asked.revision())
        .withLimit(keys)
        .withKeysOnly(!ChunkOrder.needsValues(asked))
        .withCountOnly(asked.countOnly());
  }

  /// KV-60.
  private void adjust(int bytes) {
    int target = operation.maxRequestBytes;
    if (bytes < target / 2) {
      chunkKeys = Math.min(chunkKeys * 2, Integer.MAX_VALUE);
    } else if (bytes > 2L * target) {
      chunkKeys = Math.max(1, chunkKeys / 2);
    }
  }
}
