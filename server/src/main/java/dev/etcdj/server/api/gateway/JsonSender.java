package dev.etcdj.server.api.gateway;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.api.eventloop.CallLoop;
import dev.etcdj.server.transport.call.SendWindow;
import dev.etcdj.server.transport.http.Route;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Sends the body of one response at the client's pace. A large message waits here in wire form, in
/// direct memory, which is what its call has reserved. It becomes JSON a piece at a time, as
/// background work of the event loop.
///
/// Clients expect each message in one chunk or WebSocket frame, whose length stands before it. So
/// a first pass over the pieces measures the JSON, and a second prints it.
@OwnedBy("event-loop")
final class JsonSender {
  /// A longer message is sent with [#message].
  static final int MAX_WHOLE_BYTES = 32 << 10;

  private static final int PIECE_BYTES = 32 << 10;

  /// Pieces of a paced response that may wait here.
  private static final int WINDOW_PIECES = 3;

  /// The next piece is printed while less than this waits for the socket.
  private static final int MAX_UNSENT_BYTES = 32 << 10;

  /// What waits for its turn.
  private sealed interface Step {}

  private record Text(byte[] json) implements Step {}

  /// The [Piece] that follows later releases `wire`.
  private record Measure(Length length, ByteBuf wire) implements Step {}

  private record BeginUnit(Length length) implements Step {}

  private record Piece(JsonTranscoder transcoder, ByteBuf wire, boolean paced) implements Step {}

  /// Runs when all before it has reached the socket.
  private record Finish(Runnable action) implements Step {}

  /// Adds up the length of a message's JSON. One thread at a time.
  private static final class Length {
    private final JsonTranscoder transcoder;
    private long bytes;

    Length(Descriptor type, int wireBytes, int otherBytes) {
      transcoder = new JsonTranscoder(type, wireBytes);
      bytes = otherBytes;
    }

    void add(ByteBuf wire) {
      bytes += transcoder.measure(wire.duplicate());
    }
  }

  private final CallLoop loop;
  private final Function<Runnable, Route.Answer> begin;
  private final Runnable progress;
  private final Queue<Step> steps = new ArrayDeque<>();
  private final SendWindow window = new SendWindow(WINDOW_PIECES);
  private Route.@Nullable Answer answer;
  private boolean scheduled;
  private boolean closed;

  /// @param begin sends the head of the response; its argument has to run after each part
  /// @param progress runs after each piece that was measured, and each part that has reached the
  ///     socket
  JsonSender(CallLoop loop, Function<Runnable, Route.Answer> begin, Runnable progress) {
    this.loop = loop;
    this.begin = begin;
    this.progress = progress;
  }

  /// Whether anything was given to it.
  boolean hasBegun() {
    return answer != null;
  }

  /// Whether no message waits here, and less than `bytes` for the socket.
  boolean holdsLessThan(int bytes) {
    return steps.isEmpty() && (answer == null || answer.unsentBytes() < bytes);
  }

  void text(byte[] json) {
    if (steps.isEmpty() && !closed) {
      answer().write(json);
    } else {
      add(new Text(json));
    }
  }

  /// Sends a message that is not empty, between two ASCII texts, as one unit. Any thread.
  ///
  /// @throws EtcdException if there is no memory
  void message(String before, Descriptor type, WireMessage message, String after) {
    List<ByteBuf> pieces = new ArrayList<>();
    try {
      split(message, piece -> pieces.add(copy(piece)));
    } catch (RuntimeException failure) {
      pieces.forEach(ByteBuf::release);
      throw failure;
    }
    var length = new Length(type, message.serializedSize(), before.length() + after.length());
    var printer = new JsonTranscoder(type, message.serializedSize());
    loop.execute(
        () -> {
          pieces.forEach(piece -> add(new Measure(length, piece)));
          add(new BeginUnit(length));
          addText(before);
          pieces.forEach(piece -> add(new Piece(printer, piece, false)));
          addText(after);
        });
  }

  private void addText(String ascii) {
    if (!ascii.isEmpty()) {
      add(new Text(ascii.getBytes(StandardCharsets.US_ASCII)));
    }
  }

  /// As [#message], but holds only a few pieces at a time. So this thread reads the message twice,
  /// and waits for the client.
  ///
  /// @throws EtcdException also if the client is gone
  void pacedMessage(Descriptor type, WireMessage message) {
    var length = new Length(type, message.serializedSize(), 0);
    split(
        message,
        piece -> {
          window.acquire();
          length.add(piece);
          loop.execute(this::pieceMeasured);
        });
    var printer = new JsonTranscoder(type, message.serializedSize());
    loop.execute(() -> add(new BeginUnit(length)));
    split(
        message,
        piece -> {
          window.acquire();
          Piece step = new Piece(printer, copy(piece), true);
          loop.execute(() -> add(step));
        });
  }

  private void pieceMeasured() {
    window.release();
    progress.run();
  }

  /// Gives `sink` the wire form in pieces, each of which is valid during that call only.
  private static void split(WireMessage message, Consumer<ByteBuf> sink) {
    OutputStream pieces =
        new OutputStream() {
          @Override
          public void write(int one) {
            write(new byte[] {(byte) one}, 0, 1);
          }

          @Override
          public void write(byte[] bytes, int from, int length) {
            for (int done = 0; done < length; done += PIECE_BYTES) {
              sink.accept(
                  Unpooled.wrappedBuffer(bytes, from + done, Math.min(PIECE_BYTES, length - done)));
            }
          }
        };
    try {
      CodedOutputStream out = CodedOutputStream.newInstance(pieces, PIECE_BYTES);
      message.writeTo(out);
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static ByteBuf copy(ByteBuf piece) {
    try {
      int bytes = piece.readableBytes();
      return PooledByteBufAllocator.DEFAULT.directBuffer(bytes, bytes).writeBytes(piece);
    } catch (OutOfMemoryError noBuffers) {
      throw new EtcdException(RpcError.Code.INTERNAL, "no memory for the response");
    }
  }

  /// Ends the response behind all that it was given, and then runs `done`.
  void end(Runnable done) {
    add(
        new Finish(
            () -> {
              answer().end();
              done.run();
            }));
  }

  /// Ends a response that cannot be completed, so that the client does not take it for whole.
  void abort() {
    close();
    answer().abort();
  }

  /// Drops what waits, and whatever comes later.
  void close() {
    closed = true;
    window.close();
    steps.forEach(JsonSender::drop);
    steps.clear();
  }

  private static void drop(Step step) {
    if (step instanceof Piece piece) {
      piece.wire.release();
    }
  }

  private Route.Answer answer() {
    if (answer == null) {
      answer = begin.apply(this::partSent);
    }
    return answer;
  }

  private void add(Step step) {
    if (closed) {
      drop(step);
      return;
    }
    steps.add(step);
    if (step instanceof Finish && isDue()) {
      takeStep();
    } else {
      schedule();
    }
  }

  private void partSent() {
    schedule();
    progress.run();
  }

  private boolean isDue() {
    return !steps.isEmpty()
        && answer().unsentBytes() < (steps.peek() instanceof Finish ? 1 : MAX_UNSENT_BYTES);
  }

  private void schedule() {
    if (!scheduled && isDue()) {
      scheduled = true;
      loop.enqueueBackground(
          () -> {
            scheduled = false;
            if (isDue()) {
              takeStep();
            }
          });
    }
  }

  private void takeStep() {
    try {
      switch (steps.remove()) {
        case Text text -> answer().write(text.json);
        case Measure measure -> {
          measure.length.add(measure.wire);
          progress.run();
        }
        case BeginUnit unit -> answer().beginUnit(unit.length.bytes);
        case Piece piece -> print(piece);
        case Finish finish -> finish.action.run();
      }
    } catch (RuntimeException bug) {
      abort();
      throw bug;
    }
    schedule();
  }

  private void print(Piece piece) {
    try {
      byte[] json = piece.transcoder.transcode(piece.wire);
      if (json.length > 0) {
        answer().write(json);
      }
    } finally {
      piece.wire.release();
      if (piece.paced) {
        window.release();
      }
    }
  }
}
