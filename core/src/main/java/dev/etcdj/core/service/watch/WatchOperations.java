package dev.etcdj.core.service.watch;

import com.google.protobuf.ByteString;
import dev.etcdj.core.pipeline.Access;
import dev.etcdj.core.pipeline.LearnerPolicy;
import dev.etcdj.core.pipeline.ProgressAfterReads;
import dev.etcdj.core.pipeline.StreamCall;
import dev.etcdj.core.pipeline.StreamHandler;
import dev.etcdj.core.pipeline.StreamLifecycle;
import dev.etcdj.core.pipeline.StreamOperation;
import dev.etcdj.core.pipeline.WatchFlowControl;
import dev.etcdj.core.pipeline.WatchSendTimer;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.core.statemachine.wire.ResponseHeaders;
import dev.etcdj.mvcc.watch.WatchHub;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// The RPC of the service `etcdserverpb.Watch`.
public final class WatchOperations {
  private WatchOperations() {}

  public static final class Watch extends StreamOperation<WatchRequest> {
    private static final ByteString SMALLEST_KEY = ByteString.copyFrom(new byte[1]);

    final WatchHub watches;
    final ResponseHeaders headers;
    final ProgressAfterReads progressAfterReads;
    final WatchSendTimer watchTimes;
    public final Set<OpenWatch> open = ConcurrentHashMap.newKeySet();

    public Watch(
        WatchHub watches,
        ResponseHeaders headers,
        ProgressAfterReads progressAfterReads,
        WatchSendTimer watchTimes) {
      super(
          "etcdserverpb.Watch/Watch",
          WatchRequest.getDefaultInstance(),
          LearnerPolicy.REFUSED,
          false);
      this.watches = watches;
      this.headers = headers;
      this.progressAfterReads = progressAfterReads;
      this.watchTimes = watchTimes;
    }

    /// Returns the key to watch. An empty key means the smallest key, a single zero byte
    /// (WATCH-10).
    static ByteString key(WatchCreateRequest request) {
      return request.getKey().isEmpty() ? SMALLEST_KEY : request.getKey();
    }

    /// A create request requires read permission for the watched range (AUTH-75). Other requests
    /// require no permission. A `range_end` of a single zero byte requires permission for all keys
    /// from `key` onward (WATCH-14).
    @Override
    public Permission permission(WatchRequest request) {
      if (!request.hasCreateRequest()) {
        return Permission.NOTHING;
      }
      WatchCreateRequest create = request.getCreateRequest();
      return new Permission.Read(key(create), create.getRangeEnd());
    }

    /// Adds the call's statistics to [#open], and removes them when the call is closed.
    void opened(StreamCall call, WatchFlowControl flowControl) {
      if (call instanceof StreamLifecycle<?> lifecycle) {
        OpenWatch watch = new OpenWatch(lifecycle, flowControl);
        call.onClose(() -> open.remove(watch));
        open.add(watch);
      }
    }

    @Override
    protected StreamHandler<WatchRequest> open(StreamCall call, Access access) {
      return new WatchHandler(this, call, access);
    }
  }
}
