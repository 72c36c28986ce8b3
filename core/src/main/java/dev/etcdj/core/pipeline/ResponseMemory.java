package dev.etcdj.core.pipeline;

import dev.etcdj.proto.check.OwnedBy;

/// The memory of a response whose size depends on the member's state, such as the keys of a lease.
/// An operation reserves it before it builds or fetches the response. The call holds it until the
/// response is sent.
@OwnedBy("event-loop")
public interface ResponseMemory {
  /// Has room for every response at once.
  ResponseMemory UNLIMITED =
      new ResponseMemory() {
        @Override
        public boolean reserve(long bytes, Runnable retry) {
          return true;
        }

        @Override
        public void retain() {}

        @Override
        public void release() {}
      };

  /// Sets the size of the reservation.
  ///
  /// @return false if the call has to wait, and holds nothing meanwhile. Later the call either
  ///     ends, or holds `bytes` and runs `retry` on its event loop
  boolean reserve(long bytes, Runnable retry);

  /// Keeps the reservation and the call's own memory until [#release], even if the call ends first.
  /// Work that goes on after the client has left still needs them.
  void retain();

  /// Ends one [#retain].
  void release();
}
