package dev.etcdj.server.transport.port;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import dev.etcdj.testkit.RawHttp2;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersDecoder;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;

/// Sends requests with any headers over one HTTP/2 connection, and collects whole responses. It
/// grants no flow-control window beyond the initial one.
final class FrameClient implements AutoCloseable {
  static final int NOT_RESET = -1;

  /// What has arrived on one stream.
  static final class Response {
    /// The headers and the trailers.
    final Map<String, String> headers = new HashMap<>();
    final ByteArrayOutputStream body = new ByteArrayOutputStream();
    int resetCode = NOT_RESET;
    boolean ended;
  }

  final RawHttp2 frames;
  private final Http2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
  private final Http2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder();
  private final Map<Integer, Response> responses = new HashMap<>();
  private int lastStream = -1;

  FrameClient(ClientPort port) throws IOException {
    frames = new RawHttp2(((InetSocketAddress) port.addresses().getFirst()).getPort());
  }

  static Http2Headers http(String method, String path) {
    return new DefaultHttp2Headers(false)
        .method(method)
        .scheme("http")
        .authority("test")
        .path(path);
  }

  static Http2Headers grpc(String method) {
    return http("POST", "/" + method).set("content-type", "application/grpc").set("te", "trailers");
  }

  /// Opens a stream and returns its ID.
  int open(Http2Headers headers, boolean ends) throws IOException, Http2Exception {
    lastStream += 2;
    ByteBuf block = Unpooled.buffer();
    encoder.encodeHeaders(lastStream, headers, block);
    int flags = RawHttp2.END_HEADERS | (ends ? RawHttp2.END_STREAM : 0);
    frames.write(RawHttp2.HEADERS, flags, lastStream, ByteBufUtil.getBytes(block));
    responses.put(lastStream, new Response());
    return lastStream;
  }

  /// Sends a request whose body is one frame, and waits for the response.
  Response exchange(Http2Headers headers, byte[] body) throws IOException, Http2Exception {
    int stream = open(headers, false);
    frames.write(RawHttp2.DATA, RawHttp2.END_STREAM, stream, body);
    return await(stream);
  }

  /// Reads until the server has ended or reset `stream`.
  Response await(int stream) throws IOException, Http2Exception {
    frames.flush();
    while (!responses.get(stream).ended) {
      RawHttp2.Frame frame = frames.read();
      assertNotNull(frame, "the server closed the connection");
      assertNotEquals(RawHttp2.GOAWAY, frame.type(), () -> frame.goAwayText());
      Response response = responses.get(frame.stream());
      if (response != null && !response.ended) {
        add(frame, response);
      }
    }
    return responses.get(stream);
  }

  private void add(RawHttp2.Frame frame, Response response) throws Http2Exception {
    ByteBuf payload = Unpooled.wrappedBuffer(frame.payload());
    switch (frame.type()) {
      case RawHttp2.HEADERS ->
          decoder
              .decodeHeaders(frame.stream(), payload)
              .forEach(
                  field ->
                      response.headers.put(field.getKey().toString(), field.getValue().toString()));
      case RawHttp2.DATA -> response.body.writeBytes(frame.payload());
      case RawHttp2.RST_STREAM -> response.resetCode = payload.readInt();
      default -> {}
    }
    response.ended = response.resetCode != NOT_RESET || (frame.flags() & RawHttp2.END_STREAM) != 0;
  }

  @Override
  public void close() throws IOException {
    frames.close();
  }
}
