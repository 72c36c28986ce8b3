package dev.etcdj.server.api.gateway;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/// The JSON values of a request's body, one after the other, in whatever pieces the body comes.
/// Holds what was not taken yet, within a bound.
final class JsonBody {
  /// The number of connections bounds what is shorter.
  private static final int COUNTED_BYTES = 4 << 10;

  private final int maxBytes;
  private final IntConsumer reserve;
  private int countedBytes;
  private byte[] bytes = new byte[0];
  // Of `bytes`: the value under way begins at `begin`, was looked at up to `seen`; `end` is where
  // the last piece ends.
  private int begin;
  private int seen;
  private int end;
  private JsonSyntax syntax = new JsonSyntax();
  private boolean complete;

  /// @param maxBytes held at most
  /// @param reserve reserves this many more bytes of the heap, or throws the refusal
  JsonBody(int maxBytes, IntConsumer reserve) {
    this.maxBytes = maxBytes;
    this.reserve = reserve;
  }

  /// Takes the next piece.
  ///
  /// @throws EtcdException when what is held would exceed the bound, or the memory is used up
  void add(ByteBuf piece) {
    int more = piece.readableBytes();
    if (begin > 0) {
      System.arraycopy(bytes, begin, bytes, 0, end - begin);
      seen -= begin;
      end -= begin;
      begin = 0;
    }
    if (more > maxBytes - end) {
      throw new EtcdException(
          RpcError.Code.RESOURCE_EXHAUSTED,
          "received message larger than max (%d vs. %d)".formatted((long) end + more, maxBytes));
    }
    if (more > bytes.length - end) {
      grow((int) Math.max(end + more, Math.min(2L * end, maxBytes)));
    }
    piece.readBytes(bytes, end, more);
    end += more;
  }

  private void grow(int size) {
    int further = size - countedBytes;
    if (size > COUNTED_BYTES && further > 0) {
      reserve.accept(further);
      countedBytes = size;
    }
    bytes = Arrays.copyOf(bytes, size);
  }

  /// There are no more pieces.
  void complete() {
    complete = true;
  }

  boolean isComplete() {
    return complete;
  }

  /// The text of the next value; null when it is not there yet, or when there is none any more.
  ///
  /// @throws EtcdException as soon as what is there cannot become one
  byte @Nullable [] next() {
    while (seen < end) {
      switch (syntax.next(bytes[seen] & 0xff)) {
        case MORE -> seen++;
        case END -> {
          seen++;
          return take();
        }
        case END_BEFORE -> {
          return take();
        }
      }
    }
    if (!complete || isBlank()) {
      return null;
    }
    if (!syntax.mayEnd()) {
      throw JsonSyntax.cutOff();
    }
    return take();
  }

  private boolean isBlank() {
    skipSpace();
    return begin == end;
  }

  private byte[] take() {
    skipSpace();
    byte[] value = Arrays.copyOfRange(bytes, begin, seen);
    begin = seen;
    syntax = new JsonSyntax();
    return value;
  }

  private void skipSpace() {
    while (begin < seen && JsonSyntax.isSpace(bytes[begin])) {
      begin++;
    }
  }
}
