package dev.etcdj.server.api.gateway;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.admission.RefusalReason;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/// Splits a request's body into JSON objects, in whatever pieces the body arrives. Holds what was
/// not taken yet, within a bound.
///
/// It only counts brackets outside of strings; [JsonDecoder] checks the rest. Gson cannot find the
/// end of an object here, because its reader blocks until the rest arrives.
final class JsonBody {
  /// As deep as a gRPC request may be. The decoder recurses as deep.
  static final int MAX_DEPTH = 1_000;

  /// An incomplete object up to this size is checked after each piece, so that a mistake on an open
  /// stream is reported at once. Checking a longer one again and again would take quadratic time.
  private static final int MAX_CHECKED_PREFIX_BYTES = 4 << 10;

  /// The number of connections bounds what is shorter.
  private static final int COUNTED_BYTES = 4 << 10;

  private final int maxBytes;
  private final long maxFields;
  private final IntConsumer reserve;
  private int countedBytes;
  private byte[] bytes = new byte[0];
  // Of `bytes`: the value under way begins at `begin`, was looked at up to `seen`; `end` is where
  // the last piece ends.
  private int begin;
  private int seen;
  private int end;
  // The state at `seen`.
  private int depth;
  private int fields;
  private boolean inString;
  private boolean escaped;
  private boolean complete;

  /// @param maxBytes held at most
  /// @param maxFields values in one object, nested ones included
  /// @param reserve reserves this many more bytes of the heap, or throws the refusal. A negative
  ///     number gives bytes back
  JsonBody(int maxBytes, long maxFields, IntConsumer reserve) {
    this.maxFields = maxFields;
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

  /// Reserves memory for a piece of which the transport holds `bytes` already.
  ///
  /// @throws EtcdException when the memory is used up
  void expect(int bytes) {
    count(end - begin + bytes);
  }

  private void grow(int size) {
    count(size);
    bytes = Arrays.copyOf(bytes, size);
  }

  /// An open stream must not keep the memory of its longest request.
  private void shrink() {
    if (countedBytes > 0 && end - begin <= COUNTED_BYTES) {
      bytes = Arrays.copyOfRange(bytes, begin, end);
      seen -= begin;
      end -= begin;
      begin = 0;
      reserve.accept(-countedBytes);
      countedBytes = 0;
    }
  }

  private void count(int size) {
    int further = size - countedBytes;
    if (size > COUNTED_BYTES && further > 0) {
      reserve.accept(further);
      countedBytes = size;
    }
  }

  /// There are no more pieces.
  void complete() {
    complete = true;
  }

  /// Whether it has reserved memory.
  boolean isCounted() {
    return countedBytes > 0;
  }

  boolean isComplete() {
    return complete;
  }

  /// The text of the next object; null if it has not arrived yet, or if the body has no more.
  ///
  /// @throws EtcdException if the text cannot become an object
  byte @Nullable [] next() {
    while (seen < end) {
      byte next = bytes[seen++];
      if (depth == 0 && next != '{') {
        if (next != ' ' && next != '\t' && next != '\r' && next != '\n') {
          throw GatewayErrors.invalid("malformed JSON: a request must be an object");
        }
        begin = seen;
      } else if (closesObject(next)) {
        byte[] object = Arrays.copyOfRange(bytes, begin, seen);
        begin = seen;
        fields = 0;
        shrink();
        return object;
      }
    }
    if (depth > 0 && end - begin <= MAX_CHECKED_PREFIX_BYTES) {
      JsonDecoder.checkPrefix(new String(bytes, begin, end - begin, StandardCharsets.UTF_8));
    }
    if (depth > 0 && complete) {
      throw GatewayErrors.invalid("unexpected EOF");
    }
    return null;
  }

  /// Advances by one byte, and returns whether it closes the outermost object.
  private boolean closesObject(byte next) {
    if (inString) {
      if (next >= 0 && next < ' ') {
        throw GatewayErrors.invalid("malformed JSON: control character in a string");
      }
      inString = escaped || next != '"';
      escaped = !escaped && next == '\\';
    } else if (next == '"') {
      inString = true;
    } else if ((next == ',' || next == '{') && ++fields > maxFields) {
      throw RefusalReason.tooManyFields(maxFields);
    } else if (next == '}' || next == ']') {
      depth--;
    } else if ((next == '{' || next == '[') && ++depth > MAX_DEPTH) {
      throw GatewayErrors.invalid("exceeded max depth");
    }
    return depth == 0;
  }
}
