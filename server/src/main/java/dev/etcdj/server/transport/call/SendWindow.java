package dev.etcdj.server.transport.call;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.concurrent.Semaphore;

/// Makes a thread that writes a large response wait for its client: only a few pieces are unsent at
/// a time. Thread-safe.
public final class SendWindow {
  /// A call whose response can be sent through a window.
  public interface Paced {
    /// Makes the response that this thread sends next wait for the client.
    void pace();
  }

  private final Semaphore room;

  /// Set by the event loop, read by the writer.
  private volatile boolean closed;

  public SendWindow(int pieces) {
    this.room = new Semaphore(pieces);
  }

  /// Waits until there is room for one more piece. Never on an event loop.
  ///
  /// @throws EtcdException if the client is gone, which ends the writing
  public void acquire() {
    if (!closed) {
      room.acquireUninterruptibly();
    }
    if (closed) {
      throw new EtcdException(RpcError.Code.UNAVAILABLE, "the client is gone");
    }
  }

  /// A piece was sent.
  public void release() {
    room.release();
  }

  /// The client is gone.
  public void close() {
    closed = true;
    room.release();
  }
}
