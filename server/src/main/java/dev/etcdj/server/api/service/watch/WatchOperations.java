package dev.etcdj.server.api.service.watch;

import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.mvcc.watch.WatchStream;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.server.admission.WatchBacklog;
import dev.etcdj.server.api.pipeline.Access;
import dev.etcdj.server.api.pipeline.LearnerPolicy;
import dev.etcdj.server.api.pipeline.ServiceContext;
import dev.etcdj.server.api.pipeline.StreamCall;
import dev.etcdj.server.api.pipeline.StreamHandler;
import dev.etcdj.server.api.pipeline.StreamLifecycle;
import dev.etcdj.server.api.pipeline.StreamOperation;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// `etcdserverpb.Watch`.
public final class WatchOperations {
  private WatchOperations() {}

  public static final class Watch extends StreamOperation<WatchRequest> {
    private static final ByteString LEAST_KEY = ByteString.copyFrom(new byte[1]);

    private final ServiceContext context;
    public final Set<OpenWatch> open = ConcurrentHashMap.newKeySet();

    public Watch(ServiceContext context) {
      super(
          "etcdserverpb.Watch/Watch",
          WatchRequest.getDefaultInstance(),
          LearnerPolicy.REFUSED,
          false);
      this.context = context;
    }

    /// An empty key stands for the least key (WATCH-10).
    static ByteString key(WatchCreateRequest request) {
      return request.getKey().isEmpty() ? LEAST_KEY : request.getKey();
    }

    /// Of each request: to watch is to read (AUTH-75). The range counts as it was sent, so that a
    /// lone zero byte as its end asks for all that follows (WATCH-14).
    @Override
    public Permission permission(WatchRequest request) {
      if (!request.hasCreateRequest()) {
        return Permission.NOTHING;
      }
      WatchCreateRequest create = request.getCreateRequest();
      return new Permission.Read(key(create), create.getRangeEnd());
    }

    /// Lists a stream for reports until it is closed.
    void opened(StreamCall call, WatchStream stream, WatchBacklog.Stream backlog) {
      if (call instanceof StreamLifecycle<?> lifecycle) {
        OpenWatch watch = new OpenWatch(lifecycle, stream, backlog);
        call.onClose(() -> open.remove(watch));
        open.add(watch);
      }
    }

    @Override
    protected StreamHandler<WatchRequest> open(StreamCall call, Access access) {
      return new WatchHandler(this, context, call, access);
    }
  }
}
