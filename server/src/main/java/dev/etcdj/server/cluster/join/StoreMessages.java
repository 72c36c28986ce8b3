package dev.etcdj.server.cluster.join;

import java.nio.ByteBuffer;

/// The messages with which a member that replaces its data (`Refetch`) gets a copy of another
/// member's store, and the terms of the voters. Each field is a big-endian number of 8 bytes:
///
/// ```
/// to a running member      PATH        0, cluster             → term
///                          SEND_PATH   cluster, ticket        → bytes, cluster, index, term
/// to the receiver          PART_PATH   ticket, offset, bytes… → READY
/// ```
///
/// No response holds a part of the store. The sender posts the parts to a peer URL in its member
/// list, so only a member gets them. The ticket is a random number of the receiver, which keeps
/// strangers from posting parts of their own. A part without bytes asks whether the receiver knows
/// the ticket. Parts are repeatable. A copy has the packed format.
final class StoreMessages {
  static final String PATH = "/members/store";
  static final String SEND_PATH = "/members/store/send";
  static final String PART_PATH = "/members/store/part";
  static final String CONTENT_TYPE = "application/octet-stream";
  static final String READY = "ready";
  static final int TERM = 0;
  static final int PART_BYTES = 1 << 20;

  /// How long a member waits for the response to one message, and how often it sends a part.
  static final long ANSWER_NANOS = 10_000_000_000L;

  static final int MAX_TRIES = 5;

  private StoreMessages() {}

  static byte[] numbers(long... numbers) {
    ByteBuffer out = ByteBuffer.allocate(Long.BYTES * numbers.length);
    out.asLongBuffer().put(numbers);
    return out.array();
  }
}
