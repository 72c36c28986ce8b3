package dev.etcdj.client.transport.http2;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Status;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// An open connection: its streams, their windows, and who may write when.
///
/// One thread reads ([#serve]), any thread writes, inside the lock. The server stops reading only
/// when its own windows are full, which this side honours, so a write does not wait for a read.
final class Http2Connection implements AutoCloseable {
  private static final byte[] PREFACE = {
    'P', 'R', 'I', ' ', '*', ' ', 'H', 'T', 'T', 'P', '/', '2', '.', '0', '\r', '\n', '\r', '\n',
    'S', 'M', '\r', '\n', '\r', '\n'
  };
  private static final int HEADER_TABLE_SIZE = 1;
  private static final int ENABLE_PUSH = 2;
  private static final int INITIAL_WINDOW_SIZE = 4;

  /// What a side may send before it was allowed more.
  private static final int FIRST_WINDOW = 65_535;

  /// Most bytes of an answer that come before anybody has asked for them.
  private static final int STREAM_WINDOW = 1 << 20;

  /// Streams bound what comes; the connection is to hold none back.
  private static final int CONNECTION_WINDOW = 1 << 30;

  private final Socket socket;
  private final List<HeaderBlock.Header> target;
  private final DataInputStream in;
  private final OutputStream out;

  @GuardedBy("this")
  private final Map<Integer, Stream> streams = new HashMap<>();

  @GuardedBy("this")
  private int lastStream = -1;

  @GuardedBy("this")
  private long window = FIRST_WINDOW;

  @GuardedBy("this")
  private int streamWindow = FIRST_WINDOW;

  /// Whether the server takes no more streams, or nothing at all.
  @GuardedBy("this")
  private boolean ending;

  /// Bytes that have come on the connection since it was given room.
  private int taken;

  /// Whether anything has come since [#probe].
  private volatile boolean heard;

  @GuardedBy("this")
  private int unanswered;

  /// A call under way.
  private static final class Stream {
    final int id;
    final Http2Call<?, ?> call;
    long window;
    int taken;

    Stream(int id, Http2Call<?, ?> call, long window) {
      this.id = id;
      this.call = call;
      this.window = window;
    }
  }

  /// Greets the server.
  ///
  /// @param scheme `http` or `https`
  Http2Connection(Socket socket, String scheme, String authority) throws IOException {
    this.socket = socket;
    this.target =
        List.of(
            new HeaderBlock.Header(":method", "POST"),
            new HeaderBlock.Header(":scheme", scheme),
            new HeaderBlock.Header(":authority", authority));
    this.in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), 1 << 15));
    this.out = new BufferedOutputStream(socket.getOutputStream(), 1 << 15);
    out.write(PREFACE);
    ByteBuffer settings = ByteBuffer.allocate(18);
    settings.putShort((short) HEADER_TABLE_SIZE).putInt(0);
    settings.putShort((short) ENABLE_PUSH).putInt(0);
    settings.putShort((short) INITIAL_WINDOW_SIZE).putInt(STREAM_WINDOW);
    new Frame(Frame.SETTINGS, 0, 0, settings.array()).write(out);
    number(Frame.WINDOW_UPDATE, 0, CONNECTION_WINDOW - FIRST_WINDOW).write(out);
    out.flush();
  }

  private static Frame number(int type, int stream, int value) {
    return new Frame(type, 0, stream, ByteBuffer.allocate(4).putInt(value).array());
  }

  /// Makes `call` a stream.
  ///
  /// @return false when the server takes none any more
  boolean open(Http2Call<?, ?> call) {
    synchronized (this) {
      if (ending) {
        return false;
      }
      List<HeaderBlock.Header> headers = new ArrayList<>(target);
      headers.addAll(call.headers());
      lastStream += 2;
      streams.put(lastStream, new Stream(lastStream, call, streamWindow));
      write(headers, lastStream);
      call.opened(this, lastStream);
    }
    flush(call);
    return true;
  }

  @GuardedBy("this")
  private void write(List<HeaderBlock.Header> headers, int stream) {
    ByteBuffer block = ByteBuffer.wrap(HeaderBlock.encode(headers));
    int type = Frame.HEADERS;
    do {
      byte[] piece = new byte[Math.min(block.remaining(), Frame.MAX_PAYLOAD_BYTES)];
      block.get(piece);
      write(new Frame(type, block.hasRemaining() ? 0 : Frame.END_HEADERS, stream, piece));
      type = Frame.CONTINUATION;
    } while (block.hasRemaining());
  }

  /// Sends what `call` has and the windows allow.
  synchronized void flush(Http2Call<?, ?> call) {
    Stream stream = streams.get(call.stream());
    if (stream != null) {
      flush(stream);
      flush();
    }
  }

  @GuardedBy("this")
  private void flush(Stream stream) {
    Frame next;
    do {
      int most = (int) Math.min(Math.min(window, stream.window), Frame.MAX_PAYLOAD_BYTES);
      next = stream.call.next(most);
      if (next != null) {
        window -= next.payload().length;
        stream.window -= next.payload().length;
        write(next);
      }
    } while (next != null);
  }

  /// Lets the server send more of an answer that is waited for.
  synchronized void giveRoom(Http2Call<?, ?> call) {
    Stream stream = streams.get(call.stream());
    if (stream != null && stream.taken >= STREAM_WINDOW / 2 && call.isAwaited()) {
      write(number(Frame.WINDOW_UPDATE, stream.id, stream.taken));
      stream.taken = 0;
      flush();
    }
  }

  /// Tells the server that nobody waits for the call any more.
  synchronized void cancel(Http2Call<?, ?> call) {
    Stream stream = streams.get(call.stream());
    if (stream != null) {
      streams.remove(stream.id);
      write(number(Frame.RST_STREAM, stream.id, ErrorCode.CANCEL.ordinal()));
      flush();
      closeIfDone();
    }
  }

  synchronized boolean isIdle() {
    return streams.isEmpty();
  }

  /// Whoever reads finds out that the connection has ended, and tells the calls.
  @GuardedBy("this")
  private void write(Frame frame) {
    try {
      frame.write(out);
    } catch (IOException lost) {
      close();
    }
  }

  @GuardedBy("this")
  private void flush() {
    try {
      out.flush();
    } catch (IOException lost) {
      close();
    }
  }

  /// Reads until the connection ends, and all its calls have ended too, or until the server takes
  /// no more of them.
  ///
  /// @return whether calls are left, for which somebody has to go on with [#serveOut]
  boolean serve() {
    return read(true);
  }

  /// Reads until the last call has ended.
  void serveOut() {
    read(false);
  }

  private boolean read(boolean untilRefused) {
    Status end;
    try {
      while (true) {
        Frame frame = Frame.read(in);
        take(frame);
        heard = true;
        if (untilRefused && frame.type() == Frame.GOAWAY && !isIdle()) {
          return true;
        }
      }
    } catch (IOException e) {
      end = Status.UNAVAILABLE.withDescription("connection lost").withCause(e);
    } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
      end = Status.UNAVAILABLE.withDescription("a frame is too short for its type").withCause(e);
    }
    close();
    List<Stream> cut;
    synchronized (this) {
      ending = true;
      cut = new ArrayList<>(streams.values());
      streams.clear();
    }
    for (Stream stream : cut) {
      stream.call.ended(end);
    }
    return false;
  }

  private void take(Frame frame) throws IOException {
    switch (frame.type()) {
      case Frame.DATA -> data(frame);
      case Frame.HEADERS -> headers(frame);
      case Frame.RST_STREAM -> {
        Stream stream = remove(frame.stream());
        if (stream != null) {
          stream.call.ended(ErrorCode.of(frame.payload()).status());
          closeIfDone();
        }
      }
      case Frame.SETTINGS -> settings(frame);
      case Frame.PING -> {
        if (!frame.has(Frame.ACK)) {
          answer(new Frame(Frame.PING, Frame.ACK, 0, frame.payload()));
        }
      }
      case Frame.GOAWAY -> goAway(ByteBuffer.wrap(frame.payload()).getInt());
      case Frame.WINDOW_UPDATE ->
          moreRoom(frame.stream(), ByteBuffer.wrap(frame.payload()).getInt());
      default -> {
        // RFC 9113 §4.1: what is not known is ignored.
      }
    }
  }

  private synchronized void answer(Frame frame) {
    write(frame);
    flush();
  }

  private synchronized @Nullable Stream remove(int id) {
    return streams.remove(id);
  }

  private void data(Frame frame) throws IOException {
    taken += frame.payload().length;
    if (taken >= CONNECTION_WINDOW / 2) {
      answer(number(Frame.WINDOW_UPDATE, 0, taken));
      taken = 0;
    }
    Stream stream;
    synchronized (this) {
      stream = streams.get(frame.stream());
      if (stream != null) {
        stream.taken += frame.payload().length;
      }
    }
    if (stream != null) {
      stream.call.took(frame.content());
      giveRoom(stream.call);
      if (frame.has(Frame.END_STREAM)) {
        end(stream, Status.INTERNAL.withDescription("the response ended without a status"));
      }
    }
  }

  private void headers(Frame first) throws IOException {
    ByteArrayOutputStream block = new ByteArrayOutputStream();
    block.writeBytes(first.content());
    for (Frame last = first; !last.has(Frame.END_HEADERS); ) {
      last = Frame.read(in);
      if (last.type() != Frame.CONTINUATION) {
        throw new IOException("a CONTINUATION frame is missing");
      }
      block.writeBytes(last.payload());
    }
    List<HeaderBlock.Header> headers = HeaderBlock.decode(block.toByteArray());
    Stream stream;
    synchronized (this) {
      stream = streams.get(first.stream());
    }
    if (stream != null && (first.has(Frame.END_STREAM) || Trailers.isRefusal(headers))) {
      end(stream, Trailers.status(headers));
    }
  }

  /// The server has said its last word; a call that would still send is told to stop.
  private void end(Stream stream, Status status) {
    var _ = remove(stream.id);
    if (!stream.call.isEndSent()) {
      answer(number(Frame.RST_STREAM, stream.id, ErrorCode.NO_ERROR.ordinal()));
    }
    stream.call.ended(status);
    closeIfDone();
  }

  /// The server waits for that before it ends.
  private synchronized void closeIfDone() {
    if (ending && streams.isEmpty()) {
      close();
    }
  }

  private synchronized void settings(Frame frame) {
    if (frame.has(Frame.ACK)) {
      return;
    }
    ByteBuffer settings = ByteBuffer.wrap(frame.payload());
    while (settings.remaining() >= 6) {
      int key = settings.getShort();
      int value = settings.getInt();
      if (key == INITIAL_WINDOW_SIZE) {
        int more = value - streamWindow;
        streamWindow = value;
        for (Stream stream : streams.values()) {
          stream.window += more;
        }
      }
    }
    write(new Frame(Frame.SETTINGS, Frame.ACK, 0, new byte[0]));
    flushAll();
  }

  @GuardedBy("this")
  private void flushAll() {
    for (Stream stream : streams.values()) {
      flush(stream);
    }
    flush();
  }

  private synchronized void moreRoom(int id, int bytes) {
    if (id == 0) {
      window += bytes;
      flushAll();
    } else {
      Stream stream = streams.get(id);
      if (stream != null) {
        stream.window += bytes;
        flush(stream);
        flush();
      }
    }
  }

  /// @param last the last stream that the server will serve
  private void goAway(int last) {
    List<Stream> refused = new ArrayList<>();
    synchronized (this) {
      ending = true;
      streams.values().stream().filter(stream -> stream.id > last).forEach(refused::add);
      refused.forEach(stream -> streams.remove(stream.id));
    }
    closeIfDone();
    refused.forEach(
        stream ->
            stream.call.ended(
                Status.UNAVAILABLE.withDescription("the server is closing the connection")));
  }

  /// Asks a server that has been silent since the last time whether it is there, and gives it up
  /// when it was asked `patience` times in vain. To be called again and again.
  synchronized void probe(int patience) {
    if (heard || streams.isEmpty()) {
      heard = false;
      unanswered = 0;
    } else if (unanswered++ == patience) {
      close();
    } else {
      answer(new Frame(Frame.PING, 0, 0, new byte[8]));
    }
  }

  /// Any thread. [#serve] returns.
  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException ignored) {
      // It is gone all the same.
    }
  }
}
