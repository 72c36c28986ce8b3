package dev.etcdj.server.cluster.corruption;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.raft.check.LostEntries;
import dev.etcdj.server.durable.Watermarks;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Finds out that this member runs on an older copy of its data, whoever leads (ADR 17).
///
/// Members tell each other how far they have applied the log, and keep what they hear in their
/// [Watermarks]. An entry is durable before it is applied, and never taken back after that. So a
/// member whose log ends below its watermark has lost entries.
///
/// Only a voter is believed. A replica or a stranger may be left from before a restore that has
/// given the voters their old IDs again.
///
/// Question and answer are the same message, and both sides check it: of two members that start,
/// the later one brings the news. Members of etcd do not answer. Thread-safe.
public final class RollbackCheck {
  /// Where members answer.
  public static final String PATH = "/members/watermarks";

  static final long PERIOD_NANOS = 1_000_000_000L;
  static final long REFUSED_PAUSE_NANOS = 30_000_000_000L;

  /// The longest that a start waits for a member that stands still. The first request of a new JVM
  /// can take over a second on a busy machine, and a member that catches up hides its loss.
  private static final long START_TIMEOUT_NANOS = 3_000_000_000L;

  private static final long WARNING_PAUSE_NANOS = 60_000_000_000L;
  private static final Logger LOG = LoggerFactory.getLogger(RollbackCheck.class);

  /// The receiver of a report whose sender does not know who runs at the URL.
  private static final long ANYBODY = 0;

  private final Membership membership;
  private final long lastIndexAtStart;
  private final LongSupplier appliedIndex;
  private final Watermarks watermarks;
  private final Runnable save;
  private final PeerCalls peers;
  private final LongSupplier nanoClock;
  private final CompletableFuture<LostEntries> found = new CompletableFuture<>();

  /// By member id.
  @GuardedBy("this")
  private final Map<Long, Exchange> exchanges = new HashMap<>();

  // Set by the starting thread, read by the peers' event loop.
  private volatile List<String> listedUrls = List.of();
  private volatile LongConsumer learnerIsAhead = _ -> {};

  @GuardedBy("this")
  private @Nullable Long warnedNanos;

  /// What has come of the messages to one member.
  private static final class Exchange {
    /// This member's watermark there; -1 until it has said so.
    private long known = -1;

    private int failures;
    private long notBeforeNanos;
  }

  /// Five numbers of 8 bytes, big-endian.
  ///
  /// @param applied by the sender
  /// @param watermark what the sender keeps for the receiver
  private record Report(long clusterId, long from, long to, long applied, long watermark) {
    private static final int BYTES = 5 * Long.BYTES;

    static @Nullable Report decode(byte[] bytes) {
      ByteBuffer in = ByteBuffer.wrap(bytes);
      return bytes.length == BYTES
          ? new Report(in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong())
          : null;
    }

    byte[] encode() {
      ByteBuffer out = ByteBuffer.allocate(BYTES).putLong(clusterId).putLong(from).putLong(to);
      return out.putLong(applied).putLong(watermark).array();
    }
  }

  /// @param lastIndexAtStart where the log ended when it was opened; with `Long.MAX_VALUE` this
  ///     member is never found out
  /// @param save has another thread save `watermarks`
  public RollbackCheck(
      Membership membership,
      long lastIndexAtStart,
      LongSupplier appliedIndex,
      Watermarks watermarks,
      Runnable save,
      PeerCalls peers,
      LongSupplier nanoClock) {
    this.membership = membership;
    this.lastIndexAtStart = lastIndexAtStart;
    this.appliedIndex = appliedIndex;
    this.watermarks = watermarks;
    this.save = save;
    this.peers = peers;
    this.nanoClock = nanoClock;
  }

  /// Asks the members that run, before this one votes or acknowledges anything. It has to [#serve]
  /// by now, or two members that start together may miss each other.
  ///
  /// @return completed when all have answered or have not in time: with the loss, or empty
  public CompletableFuture<Optional<LostEntries>> ask() {
    return exchange(START_TIMEOUT_NANOS).thenApply(_ -> Optional.ofNullable(found.getNow(null)));
  }

  /// As [#ask()], with [#askListed].
  ///
  /// @param voterUrls where the settings say that voters run
  public CompletableFuture<Optional<LostEntries>> ask(List<String> voterUrls) {
    listedUrls = List.copyOf(voterUrls);
    return CompletableFuture.allOf(ask(), askListed())
        .thenApply(_ -> Optional.ofNullable(found.getNow(null)));
  }

  /// The only voter also believes whoever runs at the listed URLs: it needs nobody's vote, and on a
  /// copy from before the others became voters it does not know that they are.
  private CompletableFuture<Void> askListed() {
    List<String> urls = isOnlyVoter() ? listedUrls : List.of();
    return CompletableFuture.allOf(
        urls.stream().map(this::askAnybody).toArray(CompletableFuture[]::new));
  }

  private boolean isOnlyVoter() {
    return membership.members().stream()
        .filter(member -> !member.learner())
        .map(Member::id)
        .toList()
        .equals(List.of(membership.self()));
  }

  private CompletableFuture<Void> askAnybody(String url) {
    CompletableFuture<Void> over = new CompletableFuture<>();
    peers
        .repeatable()
        .post(
            List.of(url),
            PATH,
            reportTo(ANYBODY),
            START_TIMEOUT_NANOS,
            (status, body) -> {
              if (status == 200) {
                var _ = take(body, true);
              }
              over.complete(null);
            });
    return over;
  }

  /// Keeps the others informed from now on. Nothing is sent to one that knows it all.
  ///
  /// @param end ends this member, when another shows that entries are lost; on any thread
  /// @param learnerIsAhead told of a learner that knows of entries which this member lacks; on any
  ///     thread
  public void start(Timers timers, Consumer<Throwable> end, LongConsumer learnerIsAhead) {
    this.learnerIsAhead = learnerIsAhead;
    var _ = found.thenAccept(end);
    timers.every(PERIOD_NANOS, this::report);
  }

  /// Sends a report to each member that has not heard the latest.
  public void report() {
    var _ = exchange(PERIOD_NANOS);
  }

  /// It does not wait for learners, so that a replica does not delay the start of others.
  private CompletableFuture<Void> exchange(long timeoutNanos) {
    forgetRemoved();
    List<CompletableFuture<Void>> awaited = new ArrayList<>();
    for (Member member : membership.members()) {
      if (member.id() != membership.self() && !member.peerUrls().isEmpty()) {
        CompletableFuture<Void> over = exchangeWith(member, timeoutNanos);
        if (!member.learner()) {
          awaited.add(over);
        }
      }
    }
    return CompletableFuture.allOf(awaited.toArray(CompletableFuture[]::new));
  }

  private synchronized void forgetRemoved() {
    exchanges.keySet().removeIf(id -> membership.member(id) == null);
    watermarks.forget(membership::isRemoved);
  }

  private CompletableFuture<Void> exchangeWith(Member member, long timeoutNanos) {
    if (!isDue(member)) {
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<Void> over = new CompletableFuture<>();
    peers
        .repeatable()
        .post(
            member.peerUrls(),
            PATH,
            reportTo(member.id()),
            timeoutNanos,
            (status, body) -> {
              if (status != 200 || take(body, false) == null) {
                failed(member.id(), status == 404 ? REFUSED_PAUSE_NANOS : 0);
              }
              over.complete(null);
            });
    return over;
  }

  private synchronized boolean isDue(Member member) {
    Exchange exchange = exchangeOf(member.id());
    boolean pauses = exchange.failures > 0 && nanoClock.getAsLong() - exchange.notBeforeNanos < 0;
    return !pauses && exchange.known < appliedIndex.getAsLong();
  }

  private synchronized void failed(long id, long pauseNanos) {
    Exchange exchange = exchangeOf(id);
    exchange.failures++;
    exchange.notBeforeNanos = nanoClock.getAsLong() + pauseNanos;
  }

  private synchronized Exchange exchangeOf(long id) {
    return exchanges.computeIfAbsent(id, _ -> new Exchange());
  }

  /// Takes another member's report and answers with this one's.
  public void serve(byte[] request, PeerCalls.ResponseCallback answer) {
    Report asked = Report.decode(request);
    boolean toAnybody =
        asked != null && asked.to() == ANYBODY && asked.clusterId() == membership.clusterId();
    Report report = toAnybody ? asked : take(request, false);
    if (report == null) {
      answer.done(400, new byte[0]);
    } else {
      answer.done(200, reportTo(report.from()));
    }
  }

  private byte[] reportTo(long id) {
    long applied = appliedIndex.getAsLong();
    return new Report(membership.clusterId(), membership.self(), id, applied, watermarks.of(id))
        .encode();
  }

  /// Null when it is not for this member: a URL may have passed to another, even of another
  /// cluster. Nor does a removed member count: `--force-new-cluster` may have gone back behind it.
  ///
  /// @param listed whether it comes from one of the listed URLs
  private @Nullable Report take(byte[] bytes, boolean listed) {
    Report report = Report.decode(bytes);
    if (report == null
        || report.clusterId() != membership.clusterId()
        || report.to() != membership.self()
        || membership.isRemoved(report.from())) {
      return null;
    }
    long held = Math.max(lastIndexAtStart, appliedIndex.getAsLong());
    Member sender = membership.member(report.from());
    if (report.watermark() <= held) {
      // After a restore with the same ids, an accuser is of the old cluster. What it has applied
      // must not be held against it once it is restored too.
      if (!found.isDone() && sender != null) {
        note(report);
      }
    } else if (listed || (sender != null && !sender.learner())) {
      found.complete(
          new LostEntries(
              "member %s knows that this member had applied index %d, but its log ended at %d: the data directory is an older copy, or its disk has lost writes"
                  .formatted(MemberIds.hex(report.from()), report.watermark(), lastIndexAtStart)));
    } else {
      warn(report);
      var _ =
          askListed()
              .thenRun(
                  () -> {
                    if (sender != null && !found.isDone()) {
                      learnerIsAhead.accept(sender.id());
                    }
                  });
    }
    return report;
  }

  private synchronized void warn(Report report) {
    long now = nanoClock.getAsLong();
    if (warnedNanos == null || now - warnedNanos >= WARNING_PAUSE_NANOS) {
      warnedNanos = now;
      LOG.atWarn()
          .addKeyValue("remote-peer-id", MemberIds.hex(report.from()))
          .addKeyValue("remote-peer-knows-index", report.watermark())
          .addKeyValue("last-index-at-start", lastIndexAtStart)
          .log(
              "a peer that is no voter knows of entries that this member lacks; if this cluster was restored without that peer, stop it and set its data aside; otherwise check this member's --data-dir");
    }
  }

  private synchronized void note(Report report) {
    exchangeOf(report.from()).known = report.watermark();
    if (watermarks.raise(report.from(), report.applied())) {
      save.run();
    }
  }
}
