package dev.etcdj.client.watch;

import com.google.protobuf.ByteString;
import dev.etcdj.client.internal.Calls;
import dev.etcdj.client.internal.Errors;
import dev.etcdj.client.kv.Kv;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.proto.etcdserverpb.WatchProgressRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A running watch, read with [#next], [#take] or [#poll].
///
/// Each watcher has its own stream, so HTTP/2 flow control pauses only this watcher when its reader
/// is slow. The client buffers at most `bufferedResponses` responses.
///
/// After a broken connection, the watch resumes at [#nextRevision] and drops late responses from
/// the old stream. That revision is based on the last event, not on the response header, whose
/// revision can be ahead of undelivered events (WATCH-46). The stream always asks for progress
/// notifications, so that a quiet watch does not resume at a compacted revision. The reader gets
/// them only if it has asked too.
/// If it resumes in another cluster, or in one whose revision has gone back, that position means
/// nothing, and the watch ends with [WatchResponse.Compacted].
/// Invariant: nextRevision never decreases.
///
/// ```java
/// while (watcher.take() instanceof WatchResponse.Events changes) {
///   changes.events().forEach(this::apply);
/// }
/// ```
///
/// Thread: safe. All fields are guarded by `this`; futures complete outside the lock.
public final class Watcher implements AutoCloseable {
  private static final long FIRST_PAUSE_MILLIS = 25;
  private static final long MAX_PAUSE_MILLIS = 1_000;

  /// Members in a row that say that they have no leader, before a watch that wants one gives up.
  private static final int MAX_LEADERLESS = 5;

  /// Any other watch then reads from a member without a leader for this long, and searches again.
  private static final long LEADERLESS_STREAM_SECONDS = 10;

  /// The watch ID of the response to a progress request (WATCH-74).
  private static final long REQUESTED_PROGRESS_ID = -1;

  private final Calls calls;
  private final WatchRequest request;
  private final Queue<WatchResponse> ready = new ArrayDeque<>();
  private final Queue<CompletableFuture<WatchResponse>> waiting = new ArrayDeque<>();
  private long nextRevision;

  /// The revision behind the latest progress notification that the reader did not get. It
  /// begins below any start revision, so that a negative one reaches the server.
  private long resumeRevision = Long.MIN_VALUE;

  /// The header with the highest revision so far. It names the history that the reader knows.
  private ResponseHeader newest;

  private @Nullable Stream stream;
  private @Nullable WatchResponse end;

  /// Whether a response is on its way to a reader. The terminal response must not overtake it.
  private boolean delivering;

  private int failures;
  private int leaderless;
  private int renewals;

  /// @param known the header of the read that this watch continues, or [ResponseHeader#NONE]
  Watcher(Calls calls, WatchRequest request, ResponseHeader known) {
    this.newest = known;
    this.calls = calls;
    this.request = request;
    this.nextRevision = request.startRevision();
  }

  /// Returns the next response. Several calls may be outstanding; they complete in order. After a
  /// terminal response, every call returns it again. A future that is cancelled or times out does
  /// not consume a response.
  ///
  /// @return completes on an event loop or at once, never exceptionally
  public CompletableFuture<WatchResponse> next() {
    Stream granting;
    CompletableFuture<WatchResponse> answer;
    synchronized (this) {
      WatchResponse first = ready.poll();
      if (first == null) {
        if (end != null && !delivering) {
          return CompletableFuture.completedFuture(end);
        }
        answer = new CompletableFuture<>();
        waiting.removeIf(CompletableFuture::isDone);
        waiting.add(answer);
        return answer;
      }
      answer = CompletableFuture.completedFuture(first);
      granting = stream;
    }
    if (granting != null) {
      granting.request(1);
    }
    return answer;
  }

  /// Waits for the next response. An interrupt does not consume a response.
  public WatchResponse take() throws InterruptedException {
    return Futures.await(next());
  }

  /// Waits for the next response; empty when there is none within `timeout`.
  public Optional<WatchResponse> poll(Duration timeout) throws InterruptedException {
    return Futures.await(next(), timeout);
  }

  /// Requests a progress notification. A [WatchResponse.Progress] follows unless the watch is
  /// behind (WATCH-74). The call does nothing while the watcher is disconnected.
  public void requestProgress() {
    Stream asked;
    synchronized (this) {
      asked = stream;
    }
    if (asked != null) {
      asked.send(
          dev.etcdj.proto.etcdserverpb.WatchRequest.newBuilder()
              .setProgressRequest(WatchProgressRequest.getDefaultInstance())
              .build());
    }
  }

  /// Returns the first revision that the client has not received, or 0 if it is not known yet.
  /// Earlier events may still be in the buffer. To continue this watch in a new one, close it, read
  /// up to the terminal response, and pass this revision as `startRevision`.
  public synchronized long nextRevision() {
    return nextRevision;
  }

  /// Ends the watch. Buffered responses can still be read; [WatchResponse.Closed] follows.
  @Override
  public void close() {
    finish(new WatchResponse.Closed());
  }

  void connect() {
    CompletableFuture<Void> login = calls.login();
    Stream opened;
    boolean anyMember;
    synchronized (this) {
      if (end != null) {
        return;
      }
      anyMember = leaderless >= MAX_LEADERLESS;
      opened =
          new Stream(
              (anyMember ? calls : calls.needingLeader()).stream(WatchGrpc.getWatchMethod()),
              login,
              request.bufferedResponses() - ready.size());
      stream = opened;
    }
    var unused =
        login.whenComplete(
            (response, error) -> {
              if (error == null) {
                opened.start(
                    dev.etcdj.proto.etcdserverpb.WatchRequest.newBuilder()
                        .setCreateRequest(create())
                        .build());
                if (anyMember) {
                  var unusedTimer =
                      calls
                          .transport()
                          .scheduler()
                          .schedule(opened::end, LEADERLESS_STREAM_SECONDS, TimeUnit.SECONDS);
                }
              } else {
                broken(opened, Errors.of(error));
              }
            });
  }

  private synchronized WatchCreateRequest create() {
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder()
            .setKey(request.range().key())
            .setRangeEnd(request.range().end())
            .setStartRevision(Math.max(nextRevision, resumeRevision))
            .setPrevKv(request.prevKv())
            .setProgressNotify(true)
            .setFragment(true);
    for (Event.Type type : request.without()) {
      create.addFilters(
          switch (type) {
            case PUT -> WatchCreateRequest.FilterType.NOPUT;
            case DELETE -> WatchCreateRequest.FilterType.NODELETE;
          });
    }
    return create.build();
  }

  /// Hands on a response of `from` and moves the position behind it.
  private void deliver(Stream from, WatchResponse response, long behind) {
    CompletableFuture<WatchResponse> reader;
    synchronized (this) {
      if (from != stream || end != null) {
        return;
      }
      nextRevision = Math.max(nextRevision, behind);
      delivering = true;
      reader = readerFor(response);
    }
    while (reader != null && !reader.complete(response)) {
      reader = readerFor(response); // that one has given up
    }
    synchronized (this) {
      delivering = false;
    }
    deliverEnd();
    if (reader != null) {
      from.request(1);
    }
  }

  /// The first reader that waits; without one, `response` is kept for later.
  private synchronized @Nullable CompletableFuture<WatchResponse> readerFor(
      WatchResponse response) {
    CompletableFuture<WatchResponse> reader = waiting.poll();
    if (reader == null) {
      ready.add(response);
    }
    return reader;
  }

  private void finish(WatchResponse last) {
    Stream open;
    synchronized (this) {
      if (end != null) {
        return;
      }
      end = last;
      open = stream;
      stream = null;
    }
    if (open != null) {
      open.end();
    }
    deliverEnd();
  }

  private void deliverEnd() {
    List<CompletableFuture<WatchResponse>> readers;
    WatchResponse last;
    synchronized (this) {
      if (end == null || delivering) {
        return;
      }
      last = end;
      readers = new ArrayList<>(waiting);
      waiting.clear();
    }
    readers.forEach(reader -> reader.complete(last));
  }

  private void broken(Stream which, EtcdException error) {
    long pause;
    synchronized (this) {
      if (which != stream || end != null) {
        return;
      }
      stream = null;
      pause = Math.min(MAX_PAUSE_MILLIS, FIRST_PAUSE_MILLIS << Math.min(failures, 10));
      failures++;
      leaderless = error.text().equals(RpcError.NO_LEADER.text()) ? leaderless + 1 : 0;
    }
    if (calls.transport().closed()) {
      finish(new WatchResponse.Closed());
      return;
    }
    if (!(resumesAfter(error) || renewsToken(which, error.text())) || hasNoLeader()) {
      finish(new WatchResponse.Failed(error));
      return;
    }
    calls.transport().refused();
    long spread = pause / 2 + ThreadLocalRandom.current().nextLong(pause / 2 + 1);
    var unused =
        calls.transport().scheduler().schedule(this::connect, spread, TimeUnit.MILLISECONDS);
  }

  /// Returns the newest header before `header`.
  private synchronized ResponseHeader advanceNewest(ResponseHeader header) {
    ResponseHeader before = newest;
    if (header.revision() > before.revision()) {
      newest = header;
    }
    return before;
  }

  static boolean isOtherCluster(ResponseHeader one, ResponseHeader other) {
    return one.clusterId() != 0 && other.clusterId() != 0 && one.clusterId() != other.clusterId();
  }

  /// The member of `behind` has a lower revision than `known`. Usually it only lags. A linearizable
  /// read shows whether the whole cluster has gone back.
  private void checkHistory(Stream behind, ResponseHeader known) {
    synchronized (this) {
      if (behind != stream) {
        return;
      }
    }
    ByteString key = request.range().key();
    var unused =
        new Kv(calls)
            .get(key.isEmpty() ? ByteString.copyFrom(new byte[1]) : key)
            .whenComplete(
                (read, error) -> {
                  if (error == null && read.header().revision() < known.revision()) {
                    finish(new WatchResponse.Compacted(read.header(), read.header().revision()));
                  } else if (error != null && Errors.isTransient(error)) {
                    var unusedTimer =
                        calls
                            .transport()
                            .scheduler()
                            .schedule(
                                () -> checkHistory(behind, known),
                                MAX_PAUSE_MILLIS,
                                TimeUnit.MILLISECONDS);
                  }
                });
  }

  /// Whether `error` is a reason to try again with a new token.
  private synchronized boolean renewsToken(Stream rejected, String error) {
    // Older versions say "permission denied" for an expired token, too.
    boolean ambiguous = renewals == 0 && error.endsWith(RpcError.PERMISSION_DENIED.text());
    return renewals++ < Calls.MAX_RENEWALS
        && calls.expireLogin(
            rejected.login, ambiguous ? RpcError.INVALID_AUTH_TOKEN.text() : error);
  }

  private synchronized boolean hasNoLeader() {
    return calls.settings().requireLeader() && leaderless >= MAX_LEADERLESS;
  }

  private boolean resumesAfter(EtcdException error) {
    return Errors.is(error, RpcError.NOT_SUPPORTED_FOR_LEARNER)
        ? calls.transport().hasAlternatives()
        : Errors.isTransient(error);
  }

  /// One stream of the watch; its callbacks come one at a time.
  private final class Stream
      extends ClientCall.Listener<dev.etcdj.proto.etcdserverpb.WatchResponse> {
    final ClientCall<
            dev.etcdj.proto.etcdserverpb.WatchRequest, dev.etcdj.proto.etcdserverpb.WatchResponse>
        call;

    private final CompletableFuture<Void> login;

    /// For how many responses there is room when the stream starts.
    private int room;

    private boolean started;
    private boolean ended;

    /// Events of a response whose last part has not come yet (WATCH-90).
    private List<Event> parts = new ArrayList<>();

    Stream(
        ClientCall<
                dev.etcdj.proto.etcdserverpb.WatchRequest,
                dev.etcdj.proto.etcdserverpb.WatchResponse>
            call,
        CompletableFuture<Void> login,
        int room) {
      this.login = login;
      this.room = room;
      this.call = call;
    }

    // A call takes one caller at a time. Lock order: stream, then watcher.

    synchronized void start(dev.etcdj.proto.etcdserverpb.WatchRequest first) {
      if (ended) {
        return;
      }
      call.start(this, new Metadata());
      call.sendMessage(first);
      started = true;
      call.request(room);
    }

    synchronized void send(dev.etcdj.proto.etcdserverpb.WatchRequest message) {
      if (started && !ended) {
        call.sendMessage(message);
      }
    }

    synchronized void end() {
      ended = true;
      if (started) {
        call.cancel("watch ended", null);
      }
    }

    synchronized void request(int responses) {
      if (started) {
        call.request(responses);
      } else {
        room += responses;
      }
    }

    @Override
    public void onMessage(dev.etcdj.proto.etcdserverpb.WatchResponse wire) {
      ResponseHeader header = ResponseHeader.of(wire.getHeader());
      ResponseHeader known = advanceNewest(header);
      if (isOtherCluster(known, header)) {
        finish(new WatchResponse.Compacted(header, header.revision()));
      } else if (wire.getCanceled() && renewsToken(this, wire.getCancelReason())) {
        end(); // the watch resumes as after any broken stream
      } else if (wire.getCanceled()) {
        finish(
            wire.getCompactRevision() != 0
                ? new WatchResponse.Compacted(header, wire.getCompactRevision())
                : new WatchResponse.Refused(header, wire.getCancelReason()));
      } else if (wire.getCreated()) {
        created(header);
        if (header.revision() < known.revision()) {
          checkHistory(this, known);
        }
      } else if (wire.getEventsCount() == 0) {
        progress(header, wire.getWatchId() == REQUESTED_PROGRESS_ID);
      } else {
        events(wire, header);
      }
    }

    private void created(ResponseHeader header) {
      synchronized (Watcher.this) {
        failures = 0;
        leaderless = 0;
        renewals = 0;
        if (nextRevision == 0 && stream == this) {
          // Everything up to here is before the watch, also for a stream that comes later.
          nextRevision = header.revision() + 1;
        }
      }
      request(1);
    }

    private void progress(ResponseHeader header, boolean requested) {
      if (requested || request.progressNotify()) {
        deliver(this, new WatchResponse.Progress(header), header.revision() + 1);
        return;
      }
      synchronized (Watcher.this) {
        if (stream == this) {
          resumeRevision = Math.max(resumeRevision, header.revision() + 1);
        }
      }
      request(1);
    }

    private void events(dev.etcdj.proto.etcdserverpb.WatchResponse wire, ResponseHeader header) {
      for (dev.etcdj.proto.mvccpb.Event event : wire.getEventsList()) {
        parts.add(Event.of(event));
      }
      if (wire.getFragment()) {
        request(1);
        return;
      }
      List<Event> whole = List.copyOf(parts);
      parts = new ArrayList<>();
      long behind = whole.getLast().kv().modRevision() + 1;
      deliver(this, new WatchResponse.Events(header, whole), behind);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      broken(this, Errors.of(status));
    }
  }
}
