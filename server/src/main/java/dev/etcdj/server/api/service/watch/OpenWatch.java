package dev.etcdj.server.api.service.watch;

import dev.etcdj.mvcc.watch.WatchStream;
import dev.etcdj.server.admission.WatchBacklog;
import dev.etcdj.server.api.pipeline.StreamLifecycle;

/// An open watch stream, as a report sees it. Any thread may ask, and gets values that may be
/// slightly old.
public final class OpenWatch {
  private final StreamLifecycle<?> call;
  private final WatchStream stream;
  private final WatchBacklog.Stream backlog;
  private final String address;
  private final String certificateUser;
  private final long openedNanos;

  /// Runs on the call's loop, before its first request.
  OpenWatch(StreamLifecycle<?> call, WatchStream stream, WatchBacklog.Stream backlog) {
    this.call = call;
    this.stream = stream;
    this.backlog = backlog;
    this.address = call.address();
    this.certificateUser = call.user();
    this.openedNanos = call.pipeline.operations().observer().nanos();
  }

  /// Call only those of its methods that any thread may call.
  public WatchStream stream() {
    return stream;
  }

  /// See [CallLifecycle#address].
  public String address() {
    return address;
  }

  /// See [CallLifecycle#user].
  public String user() {
    String user = call.authenticatedUser();
    return user.isEmpty() ? certificateUser : user;
  }

  /// A reading of [RequestObserver#nanos].
  public long openedNanos() {
    return openedNanos;
  }

  public long sentBytes() {
    return call.sentBytes();
  }

  /// For how long the client has had no room for a message; 0 if it has.
  public long stalledNanos() {
    return backlog.fullForNanos();
  }
}
