package dev.etcdj.core.service.watch;

import dev.etcdj.core.pipeline.StreamLifecycle;
import dev.etcdj.core.pipeline.WatchFlowControl;
import dev.etcdj.mvcc.watch.WatchStream;

/// An open watch stream, as a report sees it. Any thread may ask, and gets values that may be
/// slightly old.
public final class OpenWatch {
  private final StreamLifecycle<?> call;
  private final WatchFlowControl flowControl;
  private final String address;
  private final String certificateUser;
  private final long openedNanos;

  /// Runs on the call's loop, before its first request.
  OpenWatch(StreamLifecycle<?> call, WatchFlowControl flowControl) {
    this.call = call;
    this.flowControl = flowControl;
    this.address = call.address();
    this.certificateUser = call.user();
    this.openedNanos = call.pipeline.observer().nanos();
  }

  /// Call only those of its methods that any thread may call.
  public WatchStream stream() {
    return flowControl.stream();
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
    return flowControl.stalledNanos();
  }
}
