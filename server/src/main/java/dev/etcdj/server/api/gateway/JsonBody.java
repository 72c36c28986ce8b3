package dev.etcdj.server.api.gateway;

import com.google.protobuf.ByteString;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.text.Base64Text;
import dev.etcdj.server.transport.call.RequestBudget;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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

  /// Whole groups of base64 only, so that a key that is cut off can be decoded.
  private static final Pattern KEY =
      Pattern.compile("\"key\"\\s*:\\s*\"((?:[A-Za-z0-9+/]{4}){1,100})");

  private final int maxBytes;
  private final long maxFields;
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
  JsonBody(int maxBytes, long maxFields) {
    this.maxFields = maxFields;
    this.maxBytes = maxBytes;
  }

  /// Takes the next piece.
  ///
  /// @throws EtcdException when what is held would exceed the bound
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
      bytes = Arrays.copyOf(bytes, (int) Math.max(end + more, Math.min(2L * end, maxBytes)));
    }
    piece.readBytes(bytes, end, more);
    end += more;
  }

  int maxBytes() {
    return maxBytes;
  }

  int heapBytes() {
    return bytes.length;
  }

  /// What has arrived and was not taken yet.
  int pendingBytes() {
    return end - begin;
  }

  /// The first key near the start of the pending request; empty if there is none.
  ByteString firstKey() {
    int length = Math.min(pendingBytes(), MAX_CHECKED_PREFIX_BYTES);
    Matcher key = KEY.matcher(new String(bytes, begin, length, StandardCharsets.ISO_8859_1));
    return key.find() ? ByteString.copyFrom(Base64Text.decode(key.group(1))) : ByteString.EMPTY;
  }

  /// Drops what was not taken yet.
  void clear() {
    begin = end;
    seen = end;
    shrink();
  }

  /// An open stream must not keep the memory of its longest request.
  private void shrink() {
    if (bytes.length > RequestBudget.LIGHT_BYTES && pendingBytes() <= bytes.length / 4) {
      bytes = Arrays.copyOfRange(bytes, begin, end);
      seen -= begin;
      end -= begin;
      begin = 0;
    }
  }

  /// There are no more pieces.
  void complete() {
    complete = true;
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
