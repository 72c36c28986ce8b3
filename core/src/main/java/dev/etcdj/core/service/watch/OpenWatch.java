package dev.etcdj.core.service.watch;

import dev.etcdj.core.pipeline.StreamLifecycle;
import dev.etcdj.core.pipeline.WatchFlowControl;
import dev.etcdj.mvcc.watch.WatchStream;

/// The statistics of one open watch stream, for monitoring. Any thread may read the statistics, but
/// the values may be slightly out of date.
public final class OpenWatch {
  private final StreamLifecycle<?> call;
  private final WatchFlowControl flowControl;
  private final String address;
  private final String certificateUser;
  private final long openedNanos;

  /// Runs on the call's event loop, before the client's first request is served.
  OpenWatch(StreamLifecycle<?> call, WatchFlowControl flowControl) {
    this.call = call;
    this.flowControl = flowControl;
    this.address = call.address();
    this.certificateUser = call.user();
    this.openedNanos = call.pipeline.observer().nanos();
  }

  /// Returns the stream that holds the watchers. Call only the thread-safe methods of that stream.
  public WatchStream stream() {
    return flowControl.stream();
  }

  /// Returns the client's IP address and port, or `@` for a Unix socket.
  public String address() {
    return address;
  }

  /// Returns the name of the authenticated user, or else the common name in the client's
  /// certificate. The result is empty if there is neither.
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

  /// Returns how long the stream's send queue has been full, or 0 if the queue is not full.
  public long stalledNanos() {
    return flowControl.stalledNanos();
  }
}
