package dev.etcdj.server.transport.port;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.transport.call.ChannelTasks;
import dev.etcdj.server.transport.call.RequestBudget;
import dev.etcdj.server.transport.grpcnetty.GrpcCodec;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2FrameWriter;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Has the requests of one connection accounted for before they are read. gRPC gathers a message
/// in memory until it is whole, and gives the sender a new window for each part that it has
/// gathered. So each stream begins with a small window, and the window for the rest of a longer
/// message is held back until [RequestBudget] has room for it. The sender's other calls go on.
///
/// [StreamWindows] saves that round trip while memory is plentiful.
///
/// The rest stays reserved until the call has ended, because the bytes live on in the proposal.
/// In a streaming call it is forgotten when it is whole. A unary request is served only at the end
/// of its stream, and counts as incomplete until then.
@OwnedBy("event-loop")
final class RequestFlow extends Http2ConnectionAdapter implements Http2LocalFlowController {
  private static final int WINDOW_BYTES = RequestBudget.WINDOW_BYTES;

  /// grpc-netty refills the window of the connection when bytes arrive, consumed or not. So streams
  /// that wait hold only their own windows, and block no other call.
  private static final int CONNECTION_WINDOW_BYTES = RequestBudget.CONNECTION_WINDOW_BYTES;

  /// Of each message: whether it is compressed, and its length (gRPC over HTTP/2).
  private static final int PREFIX_BYTES = 5;

  /// A sender that is silent for two of these in the middle of a message makes room for others.
  private static final long SWEEP_SECONDS = 5;

  private final GrpcCodec codec;
  private final Http2ConnectionHandler grpc;
  private final Http2Connection connection;
  private final Http2LocalFlowController windows;
  private final RequestBudget memory;
  private final int maxMessageBytes;
  private final Http2Connection.PropertyKey bodyKey;
  private final Http2Connection.PropertyKey httpKey;
  private final Http2Connection.PropertyKey unaryKey;
  private final Http2Connection.PropertyKey unreadKey;
  private @Nullable ChannelHandlerContext context;

  /// Made for the first long request.
  private @Nullable StreamWindows initialWindows;

  private boolean widened;

  /// Streams with [UnreadMessages].
  private int unreadStreams;

  /// Streams with a [Body].
  private int bodies;

  private boolean sweeping;

  /// What all of them have received, and how much of it at the last sweep.
  private long receivedBytes;

  private long sweptBytes;

  private RequestFlow(
      GrpcCodec codec,
      RequestBudget memory,
      int maxMessageBytes,
      Http2Connection.PropertyKey httpKey) {
    this.httpKey = httpKey;
    this.codec = codec;
    this.grpc = codec.handler();
    this.connection = grpc.connection();
    this.windows = connection.local().flowController();
    this.memory = memory;
    this.maxMessageBytes = maxMessageBytes;
    this.bodyKey = connection.newKey();
    this.unaryKey = connection.newKey();
    this.unreadKey = connection.newKey();
  }

  /// Before the first frame of a connection.
  ///
  /// @param httpKey marks the streams of [HttpStreams], which carry no gRPC messages
  static RequestFlow install(
      GrpcCodec codec,
      RequestBudget memory,
      int maxMessageBytes,
      Http2Connection.PropertyKey httpKey) {
    RequestFlow flow = new RequestFlow(codec, memory, maxMessageBytes, httpKey);
    flow.connection.local().flowController(flow);
    flow.connection.addListener(flow);
    return flow;
  }

  /// Before the first frame of a connection, and after the listeners that begin calls.
  void markUnaryCalls(Set<CharSequence> unaryPaths) {
    var marker =
        new Http2FrameListenerDecorator(grpc.decoder().frameListener()) {
          @Override
          public void onHeadersRead(
              ChannelHandlerContext ctx,
              int id,
              Http2Headers headers,
              int dependency,
              short weight,
              boolean exclusive,
              int padding,
              boolean ends)
              throws Http2Exception {
            if (unaryPaths.contains(headers.path())) {
              connection.stream(id).setProperty(unaryKey, true);
            }
            listener.onHeadersRead(ctx, id, headers, dependency, weight, exclusive, padding, ends);
          }

          @Override
          public int onDataRead(
              ChannelHandlerContext ctx, int id, ByteBuf data, int padding, boolean ends)
              throws Http2Exception {
            // Nearly every frame is the one short message of a unary call.
            boolean shortEnd = ends && data.readableBytes() <= RequestBudget.LIGHT_BYTES;
            int consumed = listener.onDataRead(ctx, id, data, padding, ends);
            Http2Stream stream = shortEnd ? null : connection.stream(id);
            if (stream != null && stream.getProperty(unaryKey) == null) {
              countUnread(ctx, stream, consumed);
            }
            return consumed;
          }
        };
    grpc.decoder().frameListener(marker);
  }

  private void countUnread(ChannelHandlerContext ctx, Http2Stream stream, int consumedBytes) {
    int bytes = Math.max(0, unreadBytes(stream) - consumedBytes);
    UnreadMessages unread = stream.getProperty(unreadKey);
    if (unread == null && bytes > UnreadMessages.MIN_BYTES) {
      unread = new UnreadMessages(ctx, codec, stream, memory);
      stream.setProperty(unreadKey, unread);
      unreadStreams++;
    }
    if (unread != null) {
      unread.received(bytes);
    }
  }

  /// What the stream's call has not taken. A [Body] counts the bytes whose window it withholds.
  private int unreadBytes(Http2Stream stream) {
    Body body = stream.getProperty(bodyKey);
    return Math.max(0, windows.unconsumedBytes(stream) - (body == null ? 0 : body.withheldBytes));
  }

  /// @param stream null for one that is closed, whose sender does not know it yet
  @Override
  public void receiveFlowControlledFrame(
      @Nullable Http2Stream stream, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    windows.receiveFlowControlledFrame(stream, data, padding, endOfStream);
    if (stream == null) {
      return;
    }
    if (initialWindows != null) {
      initialWindows.received(data.readableBytes());
      if (windows.unconsumedBytes(stream) > WINDOW_BYTES) {
        initialWindows.narrow();
      }
    }
    if (!widened) {
      widened = true;
      windows.incrementWindowSize(connection.connectionStream(), CONNECTION_WINDOW_BYTES);
    }
    Body body = stream.getProperty(bodyKey);
    if (body == null) {
      if (isOneLightMessage(data) || stream.getProperty(httpKey) != null) {
        return;
      }
      body = new Body(stream);
      stream.setProperty(bodyKey, body);
      bodies++;
      sweepLater();
    }
    receivedBytes += data.readableBytes();
    body.receive(data, endOfStream);
  }

  /// Nearly every request, so it costs no more than this look.
  private static boolean isOneLightMessage(ByteBuf data) {
    int bytes = data.readableBytes();
    return bytes == 0
        || (bytes >= PREFIX_BYTES
            && bytes <= PREFIX_BYTES + RequestBudget.LIGHT_BYTES
            && data.getInt(data.readerIndex() + 1) == bytes - PREFIX_BYTES);
  }

  @Override
  public boolean consumeBytes(@Nullable Http2Stream stream, int bytes) throws Http2Exception {
    Body body = stream == null ? null : stream.getProperty(bodyKey);
    boolean updated = false;
    if (body != null && body.waits) {
      body.withheldBytes += bytes;
    } else {
      updated = windows.consumeBytes(stream, bytes);
    }
    if (unreadStreams > 0
        && stream != null
        && stream.getProperty(unreadKey) instanceof UnreadMessages unread) {
      unread.update(unreadBytes(stream));
    }
    return updated;
  }

  @Override
  public void onStreamClosed(Http2Stream stream) {
    if (unreadStreams > 0 && stream.removeProperty(unreadKey) instanceof UnreadMessages unread) {
      unreadStreams--;
      unread.update(0);
    }
    Body body = stream.getProperty(bodyKey);
    if (body != null) {
      bodies--;
      body.waits = false;
      body.held.release();
    }
  }

  private void adaptWindows(boolean wide) {
    if (initialWindows == null) {
      initialWindows = new StreamWindows(grpc, memory, Objects.requireNonNull(context));
    }
    if (wide) {
      initialWindows.widen();
    } else {
      initialWindows.narrow();
    }
  }

  /// The client has acknowledged a new size.
  @Override
  public void initialWindowSize(int bytes) throws Http2Exception {
    boolean narrows = bytes < windows.initialWindowSize();
    windows.initialWindowSize(bytes);
    if (narrows && initialWindows != null) {
      initialWindows.narrowAcknowledged();
      // Netty sends a WINDOW_UPDATE only when bytes are consumed, and a stream may now have no
      // window.
      connection.forEachActiveStream(
          stream -> {
            windows.incrementWindowSize(stream, 0);
            return true;
          });
    }
  }

  private void sweepLater() {
    ChannelHandlerContext ctx = context;
    if (!sweeping && ctx != null) {
      sweeping = true;
      var _ = ctx.executor().schedule(this::sweep, SWEEP_SECONDS, TimeUnit.SECONDS);
    }
  }

  private void sweep() {
    sweeping = false;
    ChannelHandlerContext ctx = context;
    if (bodies == 0 || ctx == null || !ctx.channel().isActive()) {
      return;
    }
    try {
      connection.forEachActiveStream(
          stream -> {
            Body body = stream.getProperty(bodyKey);
            if (body != null) {
              body.sweep(ctx);
            }
            return true;
          });
    } catch (Http2Exception failure) {
      grpc.onError(ctx, false, failure);
    }
    sweptBytes = receivedBytes;
    sweepLater();
  }

  /// What a stream's sender has begun to send.
  private final class Body {
    private final Http2Stream stream;
    private int prefixBytes;
    private int length;
    private boolean compressed;

    /// What the present message has asked to reserve.
    private long wantedBytes;

    private long messageBytes;

    /// Of the present message, its prefix aside.
    private long missingBytes;

    private final RequestBudget.Request held = memory.newRequest(RequestFlow.this);
    private boolean waits;
    private int withheldBytes;
    private boolean ended;

    /// The sweeps since this stream last received bytes or a window, and `receivedBytes` then.
    private int silentSweeps;

    private long silentFromBytes;

    Body(Http2Stream stream) {
      this.stream = stream;
    }

    void receive(ByteBuf data, boolean endOfStream) throws Http2Exception {
      ended = endOfStream;
      heard();
      int at = data.readerIndex();
      int end = data.writerIndex();
      while (at < end) {
        if (missingBytes > 0) {
          int step = (int) Math.min(missingBytes, end - at);
          missingBytes -= step;
          at += step;
        } else {
          if (prefixBytes == 0) {
            compressed = data.getByte(at) != 0;
          }
          length = length << 8 | data.getByte(at++) & 0xff;
          if (++prefixBytes == PREFIX_BYTES) {
            prefixBytes = 0;
            begin(Integer.toUnsignedLong(length), data.slice(at, end - at));
          }
        }
      }
      if (waits && held.hasReservation()) {
        countUnasked();
      } else if (ended && missingBytes == 0 && (wantedBytes == 0 || held.hasReservation())) {
        // From here on the call's account counts these bytes.
        var _ = held.setArriving(0);
      }
    }

    /// Counts what a wide window has let through before the reservation. The message's buffer grows
    /// by doubling. A whole message is served, so it stops waiting and stays counted here.
    private void countUnasked() throws Http2Exception {
      long arrived = messageBytes - missingBytes;
      long bytes = arrived <= WINDOW_BYTES ? WINDOW_BYTES : Math.min(2 * arrived, messageBytes);
      if (missingBytes == 0) {
        bytes = wantedBytes;
        held.release();
        stopWaiting();
      }
      if (!held.setArriving(bytes)) {
        refuseLater();
      }
    }

    private void stopWaiting() throws Http2Exception {
      waits = false;
      windows.consumeBytes(stream, withheldBytes);
      withheldBytes = 0;
    }

    /// The first byte of the prefix, which tells of compression, has left `length` by now.
    private void begin(long bytes, ByteBuf start) throws Http2Exception {
      missingBytes = bytes;
      messageBytes = bytes;
      if (held.arriving() > 0 && stream.getProperty(unaryKey) != null) {
        // The call keeps its first message until this one is whole, and then fails. To wait for
        // more memory meanwhile could deadlock.
        if (bytes > RequestBudget.LIGHT_BYTES) {
          waits = true;
          refuseLater();
        }
        return;
      }
      if (waits && held.hasReservation()) {
        stopWaiting();
      }
      held.release();
      wantedBytes = 0;
      if (bytes <= RequestBudget.LIGHT_BYTES || (ended && bytes == start.readableBytes())) {
        return;
      }
      if (!held.setArriving(Math.min(bytes, WINDOW_BYTES))) {
        waits = true;
        refuseLater();
        return;
      }
      // A longer message is refused at its prefix, so it must not take memory from others.
      if (bytes > WINDOW_BYTES && bytes - ClientPort.REFUSED_BYTES <= maxMessageBytes) {
        ByteString key = FirstKey.of(start.nioBuffer());
        // The inflated length is known only when the message is whole.
        wantedBytes = compressed ? bytes + maxMessageBytes : bytes;
        waits = !held.reserve(wantedBytes, key, this::admitted, this::refuseLater);
        if (!waits) {
          open();
        }
        adaptWindows(!waits && !compressed);
      }
    }

    /// Waits for the end of the frame that is being read, which gRPC still expects. Any thread.
    private void refuseLater() {
      ChannelHandlerContext ctx = context;
      if (ctx != null) {
        ChannelTasks.execute(ctx.channel(), () -> refuse(ctx));
      }
    }

    /// Resets the stream. A request that has arrived whole meanwhile is left to admission: it may
    /// have been proposed already.
    private void refuse(ChannelHandlerContext ctx) {
      if (!ended && stream.state().remoteSideOpen() && !stream.isResetSent()) {
        memory.countReset();
        codec.abort(ctx, stream, Http2Error.ENHANCE_YOUR_CALM, Status.RESOURCE_EXHAUSTED);
      }
    }

    /// Any thread.
    private void admitted() {
      ChannelHandlerContext ctx = context;
      if (ctx != null) {
        ChannelTasks.execute(ctx.channel(), () -> goOn(ctx));
      }
    }

    private void goOn(ChannelHandlerContext ctx) {
      if (!waits || !held.hasReservation()) {
        return;
      }
      heard();
      try {
        stopWaiting();
        open();
        ctx.flush();
      } catch (Http2Exception failure) {
        grpc.onError(ctx, false, failure);
      }
    }

    /// Lets the sender send all that is missing at once.
    private void open() throws Http2Exception {
      int window = (int) Math.min(missingBytes, Integer.MAX_VALUE / 2);
      windows.incrementWindowSize(stream, Math.max(window, WINDOW_BYTES));
    }

    private void sweep(ChannelHandlerContext ctx) {
      boolean awaitsEnd = stream.getProperty(unaryKey) != null && stream.state().remoteSideOpen();
      boolean whole = missingBytes == 0 && prefixBytes == 0 && !awaitsEnd;
      if (whole && !ended) {
        held.release();
      } else if (!whole && !waits && isStalled() && memory.isWanted()) {
        // Not from within the visit of all streams, which it would change.
        ChannelTasks.execute(ctx.channel(), () -> refuse(ctx));
      }
      silentSweeps++;
    }

    private void heard() {
      silentSweeps = 0;
      silentFromBytes = receivedBytes;
    }

    /// On a slow link its bytes may be behind those of other streams, but not behind more than a
    /// window of the connection and one turn of each stream.
    private boolean isStalled() {
      long passed = receivedBytes - silentFromBytes;
      return silentSweeps > 0
          && (receivedBytes == sweptBytes
              || passed > CONNECTION_WINDOW_BYTES + (long) bodies * WINDOW_BYTES);
    }
  }

  // ---- as without it ----------------------------------------------------------------------------

  @Override
  public void channelHandlerContext(ChannelHandlerContext ctx) throws Http2Exception {
    context = ctx;
    windows.channelHandlerContext(ctx);
  }

  @Override
  public Http2LocalFlowController frameWriter(Http2FrameWriter writer) {
    windows.frameWriter(writer);
    return this;
  }

  @Override
  public int unconsumedBytes(Http2Stream stream) {
    return windows.unconsumedBytes(stream);
  }

  @Override
  public int initialWindowSize() {
    return windows.initialWindowSize();
  }

  @Override
  public int initialWindowSize(Http2Stream stream) {
    return windows.initialWindowSize(stream);
  }

  @Override
  public int windowSize(Http2Stream stream) {
    return windows.windowSize(stream);
  }

  @Override
  public void incrementWindowSize(Http2Stream stream, int delta) throws Http2Exception {
    windows.incrementWindowSize(stream, delta);
  }
}
