package dev.etcdj.server.transport.port;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.transport.call.ChannelTasks;
import dev.etcdj.server.transport.call.RequestBudget;
import dev.etcdj.server.transport.grpcnetty.GrpcCodec;
import dev.etcdj.server.transport.http.HttpServerHandler;
import dev.etcdj.server.transport.http.HttpServerOptions;
import dev.etcdj.server.transport.http.Route;
import dev.etcdj.server.transport.http.Router;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Serves the HTTP routes on the streams of an HTTP/2 connection whose content type is not gRPC's.
/// Each such stream gets an [HttpStreamChannel]; the frames of all others pass through.
///
/// A proxy sends the requests of all its clients over one connection, so memory limits their
/// number: beyond [#UNCOUNTED_STREAMS], what a stream holds counts against the [RequestBudget].
@OwnedBy("event-loop")
final class HttpStreams extends Http2FrameListenerDecorator {
  /// These need no memory of the budget, so that probes are served when it is used up. A stream
  /// with large headers always needs it.
  static final int UNCOUNTED_STREAMS = 100;

  /// Admission limits the JSON gateway, but not buffered routes like `/metrics`. So many requests
  /// for those run at once on a connection, and the others wait in order.
  static final int MAX_BUFFERED_ROUTES = 100;

  /// About what a stream's channel and handlers take of the heap.
  private static final int STREAM_BYTES = 4 << 10;

  /// The same limit as for HTTP/1. Each field counts 32 bytes more (RFC 9113, 6.5.2).
  private static final int MAX_HEADER_BYTES = 64 << 10;

  private static final int FIELD_OVERHEAD_BYTES = 32;

  private final GrpcCodec codec;
  private final Http2Connection connection;
  private final Http2Connection.PropertyKey channelKey;
  private final HttpServerOptions routes;
  private final RequestBudget memory;
  private final FrameAllowance allowance;
  private final Set<Http2Stream> running = new HashSet<>();
  private final SequencedMap<Http2Stream, HttpRequest> waiting = new LinkedHashMap<>();
  private int openStreams;
  private int lastStreamId;

  private HttpStreams(
      GrpcCodec codec,
      Http2Connection.PropertyKey channelKey,
      HttpServerOptions routes,
      RequestBudget memory,
      FrameAllowance allowance) {
    super(codec.handler().decoder().frameListener());
    this.codec = codec;
    this.connection = codec.handler().connection();
    this.channelKey = channelKey;
    this.routes = routes;
    this.memory = memory;
    this.allowance = allowance;
  }

  /// Call it before the first frame of a connection, and after the listeners for gRPC.
  ///
  /// @param channelKey is set on each stream that is served here
  static void install(
      GrpcCodec codec,
      Http2Connection.PropertyKey channelKey,
      HttpServerOptions routes,
      RequestBudget memory,
      FrameAllowance allowance) {
    HttpStreams streams = new HttpStreams(codec, channelKey, routes, memory, allowance);
    codec.handler().decoder().frameListener(streams);
    streams.connection.addListener(
        new Http2ConnectionAdapter() {
          @Override
          public void onStreamClosed(Http2Stream stream) {
            HttpStreamChannel channel = stream.getProperty(channelKey);
            if (channel != null) {
              streams.closed(stream, channel);
            }
          }
        });
  }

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
    HttpStreamChannel channel = channelOf(id);
    if (channel == null) {
      boolean trailers = id <= lastStreamId;
      lastStreamId = Math.max(lastStreamId, id);
      if (trailers || CallHeaders.hasGrpcPrefix(headers.get(HttpHeaderNames.CONTENT_TYPE))) {
        listener.onHeadersRead(ctx, id, headers, dependency, weight, exclusive, padding, ends);
        return;
      }
      channel = open(ctx, connection.stream(id), headers);
    }
    if (ends) {
      receive(channel, Unpooled.EMPTY_BUFFER, true);
    }
  }

  @Override
  public int onDataRead(ChannelHandlerContext ctx, int id, ByteBuf data, int padding, boolean ends)
      throws Http2Exception {
    HttpStreamChannel channel = channelOf(id);
    if (channel == null) {
      return listener.onDataRead(ctx, id, data, padding, ends);
    }
    receive(channel, data, ends);
    return padding;
  }

  private void receive(HttpStreamChannel channel, ByteBuf data, boolean ends) {
    if (ends && channel.isOpen()) {
      allowance.requestArrived();
    }
    channel.receive(data, ends);
  }

  private @Nullable HttpStreamChannel channelOf(int id) {
    return openStreams == 0 ? null : connection.stream(id).getProperty(channelKey);
  }

  private HttpStreamChannel open(
      ChannelHandlerContext ctx, Http2Stream stream, Http2Headers headers) {

    int headerBytes = headers.path() == null ? 0 : headers.path().length();
    for (Map.Entry<CharSequence, CharSequence> field : headers) {
      headerBytes += FIELD_OVERHEAD_BYTES + field.getKey().length() + field.getValue().length();
    }
    boolean counted = ++openStreams > UNCOUNTED_STREAMS || headerBytes > RequestBudget.LIGHT_BYTES;
    var channel = new HttpStreamChannel(ctx, codec, stream, memory, counted);
    stream.setProperty(channelKey, channel);
    HttpRequest head =
        headerBytes > MAX_HEADER_BYTES ? invalid(new TooLongHttpHeaderException()) : head(headers);
    if (!channel.accept(STREAM_BYTES + headerBytes)) {
      return channel;
    }
    if (HttpServerHandler.route(head, routes) instanceof Router.Found(Route.Buffered _)) {
      waiting.put(stream, head);
      serveWaiting();
    } else {
      channel.serve(head, routes);
    }
    return channel;
  }

  private void serveWaiting() {
    while (running.size() < MAX_BUFFERED_ROUTES && !waiting.isEmpty()) {
      Map.Entry<Http2Stream, HttpRequest> next = waiting.pollFirstEntry();
      running.add(next.getKey());
      next.getKey().<HttpStreamChannel>getProperty(channelKey).serve(next.getValue(), routes);
    }
  }

  private void closed(Http2Stream stream, HttpStreamChannel channel) {
    openStreams--;
    channel.streamClosed();
    waiting.remove(stream);
    if (running.remove(stream) && !waiting.isEmpty()) {
      // Later, because the codec may be closing all streams.
      ChannelTasks.execute(channel, this::serveWaiting);
    }
  }

  /// Netty's `HttpConversionUtil` needs methods that grpc-java's headers lack in some versions.
  private static HttpRequest head(Http2Headers headers) {
    if (headers.method() == null || headers.path() == null) {
      return invalid(new IllegalArgumentException("a request needs :method and :path"));
    }
    try {
      HttpRequest head =
          new DefaultHttpRequest(
              HttpVersion.HTTP_1_1,
              HttpMethod.valueOf(headers.method().toString()),
              headers.path().toString());
      for (Map.Entry<CharSequence, CharSequence> field : headers) {
        if (!Http2Headers.PseudoHeaderName.hasPseudoHeaderFormat(field.getKey())) {
          head.headers().add(field.getKey(), field.getValue());
        }
      }
      if (headers.authority() != null) {
        head.headers().set(HttpHeaderNames.HOST, headers.authority());
      }
      return head;
    } catch (IllegalArgumentException malformed) {
      return invalid(malformed);
    }
  }

  /// Reports a bad request to the handler as Netty's HTTP/1 decoder does.
  private static HttpRequest invalid(Exception cause) {
    HttpRequest head = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, "/");
    head.setDecoderResult(DecoderResult.failure(cause));
    return head;
  }
}
