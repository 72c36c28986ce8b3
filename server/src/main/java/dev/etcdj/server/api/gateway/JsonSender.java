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
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Sends the body of one response at the client's pace. A large message waits here in wire form, in
/// direct memory, which is what its call has reserved. It becomes JSON a piece at a time, as
/// background work of the event loop.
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

  private record Piece(JsonTranscoder transcoder, ByteBuf wire, boolean paced) implements Step {}

  /// Runs when all before it has reached the socket.
  private record Finish(Runnable action) implements Step {}

  private final CallLoop loop;
  private final Function<Runnable, Route.Answer> begin;
  private final Runnable sent;
  private final Queue<Step> steps = new ArrayDeque<>();
  private final SendWindow window = new SendWindow(WINDOW_PIECES);
  private Route.@Nullable Answer answer;
  private boolean scheduled;
  private boolean closed;

  /// @param begin sends the head of the response; its argument has to run after each part
  /// @param sent runs after each part that has reached the socket
  JsonSender(CallLoop loop, Function<Runnable, Route.Answer> begin, Runnable sent) {
    this.loop = loop;
    this.begin = begin;
    this.sent = sent;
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

  /// Takes a message that is not empty. Any thread.
  ///
  /// @param paced whether this thread waits for the client
  /// @throws EtcdException if there is no memory, or the client of a paced message is gone
  void message(Descriptor type, WireMessage message, boolean paced) {
    Pieces pieces = new Pieces(new JsonTranscoder(type, message.serializedSize()), paced);
    try {
      CodedOutputStream out = CodedOutputStream.newInstance(pieces, PIECE_BYTES);
      message.writeTo(out);
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private final class Pieces extends OutputStream {
    private final JsonTranscoder transcoder;
    private final boolean paced;

    Pieces(JsonTranscoder transcoder, boolean paced) {
      this.transcoder = transcoder;
      this.paced = paced;
    }

    @Override
    public void write(int one) {
      write(new byte[] {(byte) one}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) {
      for (int done = 0; done < length; done += PIECE_BYTES) {
        if (paced) {
          window.acquire();
        }
        int size = Math.min(PIECE_BYTES, length - done);
        Piece piece =
            new Piece(transcoder, allocate(size).writeBytes(bytes, from + done, size), paced);
        loop.execute(() -> add(piece));
      }
    }

    private static ByteBuf allocate(int bytes) {
      try {
        return PooledByteBufAllocator.DEFAULT.directBuffer(bytes, bytes);
      } catch (OutOfMemoryError noBuffers) {
        throw new EtcdException(RpcError.Code.INTERNAL, "no memory for the response");
      }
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
    sent.run();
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
    switch (steps.remove()) {
      case Text text -> answer().write(text.json);
      case Piece piece -> print(piece);
      case Finish finish -> finish.action.run();
    }
    schedule();
  }

  private void print(Piece piece) {
    try {
      byte[] json = piece.transcoder.transcode(piece.wire);
      if (json.length > 0) {
        answer().write(json);
      }
    } catch (RuntimeException bug) {
      abort();
      throw bug;
    } finally {
      piece.wire.release();
      if (piece.paced) {
        window.release();
      }
    }
  }
}
