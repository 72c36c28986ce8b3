package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Descriptors;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Makes any call of the API by gRPC, JSON or WebSocket, and counts its response without keeping
/// it. A call fails the test if the member is silent for [#SILENCE].
final class AnyTransport implements AutoCloseable {
  /// Ten seconds; `-Dsilence=` gives a busy machine more.
  static final Duration SILENCE = Duration.ofSeconds(Integer.getInteger("silence", 10));

  enum Kind {
    GRPC,
    JSON,
    WEB_SOCKET
  }

  /// What has come of a call. Thread-safe.
  static final class Outcome {
    private final CompletableFuture<String> ended = new CompletableFuture<>();
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong messages = new AtomicLong();
    private final long wantedBytes;
    private final StringBuffer head = new StringBuffer();

    private Outcome(long wantedBytes) {
      this.wantedBytes = wantedBytes;
    }

    private void received(long more, boolean endsMessage) {
      bytes.addAndGet(more);
      if (endsMessage && messages.incrementAndGet() > 0 && bytes.get() >= wantedBytes) {
        end("");
      }
    }

    private void received(CharSequence text, boolean endsMessage) {
      head.append(text, 0, Math.min(text.length(), 400 - head.length()));
      received(text.length(), endsMessage);
    }

    private void end(String error) {
      boolean told = head.indexOf("{\"code\"") == 0 || head.indexOf("{\"error\"") == 0;
      ended.complete(told ? head.toString() : error);
    }

    /// Empty for success.
    String error() {
      return ended.join();
    }

    long bytes() {
      return bytes.get();
    }
  }

  /// Sends a request as it is, and takes the length for the response.
  private static final MethodDescriptor.Marshaller<Object> LENGTHS =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(Object request) {
          return ((Message) request).toByteString().newInput();
        }

        @Override
        public Object parse(InputStream response) {
          try {
            return response.available();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        }
      };

  private final int port;
  private final ManagedChannel channel;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Map<String, String> paths = new HashMap<>();

  AnyTransport(int port) throws ReflectiveOperationException {
    this.port = port;
    this.channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port)
            .usePlaintext()
            .maxInboundMessageSize(400 << 20)
            .build();
    var table =
        Class.forName("dev.etcdj.server.api.gateway.GatewayRoutes").getDeclaredMethod("table");
    table.setAccessible(true);
    ((Map<?, ?>) table.invoke(null)).forEach((path, rpc) -> paths.put((String) rpc, "/v3/" + path));
  }

  /// Makes a call, by gRPC if it has no other way.
  ///
  /// @param wantedBytes a stream is cancelled after the message that reaches this many
  Outcome call(Kind kind, Descriptors.MethodDescriptor rpc, Message request, long wantedBytes)
      throws Exception {
    String name = rpc.getService().getFullName() + "/" + rpc.getName();
    Outcome outcome = new Outcome(rpc.isServerStreaming() ? wantedBytes : Long.MAX_VALUE);
    String path = paths.get(name);
    Runnable cancel =
        switch (path == null ? Kind.GRPC : kind) {
          case GRPC -> grpc(name, rpc.isServerStreaming(), request, outcome);
          case JSON -> json(path, request, outcome);
          case WEB_SOCKET -> webSocket(path, request, outcome);
        };
    try {
      for (long seen = -1; ; ) {
        long now = outcome.bytes();
        assertTrue(now > seen, () -> name + " by " + kind + " is silent after " + now + " bytes");
        seen = now;
        try {
          outcome.ended.get(SILENCE.toMillis(), TimeUnit.MILLISECONDS);
          return outcome;
        } catch (TimeoutException stillRunning) {
          // The next round checks that it streams.
        }
      }
    } finally {
      cancel.run();
    }
  }

  private Runnable grpc(String name, boolean streams, Message request, Outcome outcome) {
    ClientCall<Object, Object> call =
        channel.newCall(
            MethodDescriptor.newBuilder(LENGTHS, LENGTHS)
                .setType(streams ? MethodType.BIDI_STREAMING : MethodType.UNARY)
                .setFullMethodName(name)
                .build(),
            CallOptions.DEFAULT.withWaitForReady());
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(Object length) {
            outcome.received((Integer) length, true);
            call.request(1);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            outcome.end(status.isOk() ? "" : status.getCode() + ": " + status.getDescription());
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(request);
    call.halfClose();
    return () -> call.cancel("enough", null);
  }

  private Runnable json(String path, Message request, Outcome outcome) throws IOException {
    HttpRequest post =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .POST(HttpRequest.BodyPublishers.ofString(text(request)))
            .build();
    Thread reader =
        Thread.ofVirtual()
            .start(
                () -> {
                  try (InputStream body =
                      http.send(post, HttpResponse.BodyHandlers.ofInputStream()).body()) {
                    byte[] piece = new byte[64 << 10];
                    for (int n = body.read(piece); n > 0; n = body.read(piece)) {
                      outcome.received(
                          new String(piece, 0, n, StandardCharsets.ISO_8859_1),
                          piece[n - 1] == '\n');
                    }
                    outcome.end("");
                  } catch (IOException | InterruptedException e) {
                    outcome.end("connection: " + e);
                  }
                });
    return reader::interrupt;
  }

  private Runnable webSocket(String path, Message request, Outcome outcome) throws IOException {
    WebSocket socket =
        http.newWebSocketBuilder()
            .buildAsync(
                URI.create("ws://127.0.0.1:" + port + path),
                new WebSocket.Listener() {
                  @Override
                  public @Nullable CompletionStage<?> onText(
                      WebSocket from, CharSequence text, boolean last) {
                    outcome.received(text, last);
                    from.request(1);
                    return null;
                  }

                  @Override
                  public @Nullable CompletionStage<?> onClose(
                      WebSocket from, int code, String reason) {
                    outcome.end(code == WebSocket.NORMAL_CLOSURE ? "" : "connection: " + code);
                    return null;
                  }

                  @Override
                  public void onError(WebSocket from, Throwable error) {
                    outcome.end("connection: " + error);
                  }
                })
            .join();
    var _ = socket.sendText(text(request), true);
    return socket::abort;
  }

  private static String text(Message request) throws IOException {
    return JsonFormat.printer().omittingInsignificantWhitespace().print(request);
  }

  @Override
  public void close() {
    channel.shutdownNow();
    http.shutdownNow();
  }
}
