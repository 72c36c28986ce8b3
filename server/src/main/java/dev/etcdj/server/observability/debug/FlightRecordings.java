package dev.etcdj.server.observability.debug;

import dev.etcdj.server.api.eventloop.CallLoop;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.http.Route;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.io.IOException;
import java.io.InputStream;
import java.text.ParseException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import jdk.jfr.Configuration;
import jdk.jfr.Recording;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// `POST /debug/jfr?seconds=10`: records what the JVM does for a while and answers with the
/// recording, as `jfr` and JDK Mission Control read it. One at a time, of bounded length and size.
public final class FlightRecordings {
  private static final Logger LOG = LoggerFactory.getLogger(FlightRecordings.class);
  private static final int DEFAULT_SECONDS = 10;
  private static final int MAX_SECONDS = 600;
  private static final long MAX_BYTES = 256L << 20;
  private static final int PIECE_BYTES = 64 << 10;
  private static final int PIECES_UNDER_WAY = 4;

  private final Executor executor;
  private final AtomicBoolean busy = new AtomicBoolean();

  /// @param executor runs a recording from begin to end; may block
  public FlightRecordings(Executor executor) {
    this.executor = executor;
  }

  /// Serves them.
  public Route route() {
    return new Route.Streamed(this::open);
  }

  private Route.Body open(Route.Exchange exchange, HttpRequest head) {
    int seconds = seconds(head.uri());
    if (seconds < 1 || seconds > MAX_SECONDS) {
      return exchange.discardThen(
          HttpReply.error(400, "seconds must be a number from 1 to " + MAX_SECONDS));
    }
    if (!busy.compareAndSet(false, true)) {
      return exchange.discardThen(HttpReply.error(503, "a recording is under way"));
    }
    return new Request(exchange, seconds);
  }

  private static int seconds(String uri) {
    try {
      List<String> values = new QueryStringDecoder(uri).parameters().get("seconds");
      return values == null ? DEFAULT_SECONDS : Integer.parseInt(values.getFirst());
    } catch (IllegalArgumentException e) {
      return 0;
    }
  }

  /// One recording and who wants it.
  private final class Request implements Route.Body {
    private final Route.Exchange exchange;
    private final int seconds;
    private final CallLoop loop;
    private final CountDownLatch gone = new CountDownLatch(1);
    private final Semaphore room = new Semaphore(PIECES_UNDER_WAY);
    private boolean started;

    Request(Route.Exchange exchange, int seconds) {
      this.exchange = exchange;
      this.seconds = seconds;
      this.loop = CallLoop.current(exchange::disconnect);
    }

    @Override
    public void content(HttpContent piece) {
      if (piece instanceof LastHttpContent) {
        started = true;
        exchange.awaitEnd();
        executor.execute(this::run);
      } else {
        exchange.read();
      }
    }

    @Override
    public void aborted() {
      gone.countDown();
      room.release(PIECES_UNDER_WAY);
      if (!started) {
        busy.set(false);
      }
    }

    private void run() {
      try (Recording recording = new Recording(Configuration.getConfiguration("profile"))) {
        recording.setMaxSize(MAX_BYTES);
        SecretEvents secrets = new SecretEvents(recording);
        recording.start();
        boolean wanted = !gone.await(seconds, TimeUnit.SECONDS);
        recording.stop();
        if (wanted) {
          send(secrets);
        }
      } catch (IOException | ParseException | IllegalStateException e) {
        LOG.warn("no recording: {}", e.toString());
        loop.execute(() -> exchange.reply(HttpReply.error(500, "no recording: " + e.getMessage())));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } finally {
        busy.set(false);
      }
    }

    private void send(SecretEvents secrets) throws IOException, InterruptedException {
      try (InputStream in = secrets.openWithoutSecrets()) {
        if (in == null) {
          throw new IOException("it is empty");
        }
        Answer answer = new Answer();
        loop.execute(answer::begin);
        for (byte[] piece = in.readNBytes(PIECE_BYTES);
            piece.length > 0 && gone.getCount() > 0;
            piece = in.readNBytes(PIECE_BYTES)) {
          room.acquire();
          byte[] next = piece;
          loop.execute(() -> answer.write(next));
        }
        loop.execute(answer::end);
      }
    }

    /// The answer as its event loop sees it.
    private final class Answer {
      private Route.@org.jspecify.annotations.Nullable Answer parts;

      void begin() {
        HttpReply head =
            HttpReply.of(200, "application/octet-stream", new byte[0])
                .with("Content-Disposition", "attachment; filename=\"etcd-j.jfr\"");
        parts = exchange.begin(head, room::release);
      }

      void write(byte[] piece) {
        if (parts != null && gone.getCount() > 0) {
          parts.write(piece);
        }
      }

      void end() {
        if (parts != null && gone.getCount() > 0) {
          parts.end();
        }
      }
    }
  }
}
