package dev.etcdj.core.service.watch;

import dev.etcdj.core.pipeline.StreamLifecycle;
import dev.etcdj.core.pipeline.WatchFlowControl;
import dev.etcdj.mvcc.watch.WatchStream;

/// The statistics of an open watch stream, for reports. Any thread may read them, and gets values
/// that may be slightly stale.
public final class OpenWatch {
  private final StreamLifecycle<?> call;
  private final WatchFlowControl flowControl;
  private final String address;
  private final String certificateUser;
  private final long openedNanos;

  /// Runs on the call's event loop, before its first request.
  OpenWatch(StreamLifecycle<?> call, WatchFlowControl flowControl) {
    this.call = call;
    this.flowControl = flowControl;
    this.address = call.address();
    this.certificateUser = call.user();
    this.openedNanos = call.pipeline.observer().nanos();
  }

  /// The underlying stream. Call only its thread-safe methods.
  public WatchStream stream() {
    return flowControl.stream();
  }

  /// See [StreamLifecycle#address].
  public String address() {
    return address;
  }

  /// See [StreamLifecycle#user].
  public String user() {
    String user = call.authenticatedUser();
    return user.isEmpty() ? certificateUser : user;
  }

  /// The time at which the stream was opened, on the member's monotonic clock.
  public long openedNanos() {
    return openedNanos;
  }

  public long sentBytes() {
    return call.sentBytes();
  }

  /// How long the client has been unable to take a message; 0 if it can take one.
  public long stalledNanos() {
    return flowControl.stalledNanos();
  }
}
