package dev.etcdj.server.autojoin;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.membership.Member;
import dev.etcdj.server.autojoin.JoinMessages.Sender;
import dev.etcdj.server.autojoin.JoinMessages.Status;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/// The members that `--initial-cluster` lists, by their index in it, and the calls to them. All
/// callbacks run on the timers' thread.
final class JoinPeers {
  /// The index of the only member that may form a cluster.
  static final int FOUNDER = 0;

  /// The problem of a peer that may not run at all.
  private static final String SILENT = "does not respond";

  private static final long STATUS_TIMEOUT_NANOS = 2_000_000_000L;

  private final List<String> names;
  private final List<List<String>> urls = new ArrayList<>();
  private final String token;
  private final int self;
  private final PeerCalls calls;
  private final Timers timers;

  JoinPeers(ServerConfig config, PeerCalls calls, Timers timers) {
    this.names = List.copyOf(config.cluster().initialMembers().keySet());
    for (var listed : config.cluster().initialMembers().values()) {
      urls.add(Urls.texts(listed).stream().sorted().toList());
    }
    this.token = config.cluster().token();
    this.self = names.indexOf(config.identity().name());
    this.calls = calls;
    this.timers = timers;
  }

  int count() {
    return names.size();
  }

  int self() {
    return self;
  }

  String name(int index) {
    return names.get(index);
  }

  List<String> names(List<Integer> indexes) {
    return indexes.stream().map(this::name).toList();
  }

  /// Says why these members have given no status.
  String problems(Round round, List<Integer> indexes) {
    return String.join(
        ", ", indexes.stream().map(i -> name(i) + " " + round.problems().get(i)).toList());
  }

  /// Sorted.
  List<String> urls(int index) {
    return urls.get(index);
  }

  /// How the member at `index` names itself if its settings agree with this member's.
  Sender sender(int index) {
    return new Sender(names.get(index), token, urls.get(FOUNDER).getFirst());
  }

  /// @return -1 if the name is not listed
  int indexOf(String name) {
    return names.indexOf(name);
  }

  /// @return -1 if the member is not listed
  int indexOf(Member member) {
    return IntStream.range(0, count())
        .filter(index -> !Collections.disjoint(urls.get(index), member.peerUrls()))
        .findFirst()
        .orElse(-1);
  }

  /// Whether the listed member at `index` is known to be unwanted.
  static boolean isBeyond(int index, int size) {
    return size != WantedSize.UNKNOWN && index >= size;
  }

  /// The responses of one round, by index.
  ///
  /// @param problems why each of the other peers that were asked has no status
  record Round(SortedMap<Integer, Status> statuses, SortedMap<Integer, String> problems) {
    boolean isSilent(int index) {
      return SILENT.equals(problems.get(index));
    }
  }

  /// Asks all other listed members for their status.
  void askAll(Consumer<Round> done) {
    ask(IntStream.range(0, count()).filter(index -> index != self).boxed().toList(), done);
  }

  void ask(List<Integer> indexes, Consumer<Round> done) {
    Round round = new Round(new TreeMap<>(), new TreeMap<>());
    if (indexes.isEmpty()) {
      done.accept(round);
    }
    for (int index : indexes) {
      post(
          index,
          JoinMessages.STATUS_PATH,
          new byte[0],
          STATUS_TIMEOUT_NANOS,
          (code, body) -> {
            record(round, index, code, body);
            if (round.statuses().size() + round.problems().size() == indexes.size()) {
              done.accept(round);
            }
          });
    }
  }

  private void record(Round round, int index, int code, byte[] body) {
    Status status = code == 200 ? JoinMessages.decode(body, Status.class) : null;
    if (status == null) {
      boolean silent = code == 0 || code == JoinMessages.STOPPING;
      round.problems().put(index, silent ? SILENT : "runs without --auto-join");
    } else if (!status.sender().equals(sender(index))) {
      round.problems().put(index, "has another --name, --initial-cluster-token or first member");
    } else {
      round.statuses().put(index, status);
    }
  }

  void post(
      int index, String path, byte[] body, long timeoutNanos, PeerCalls.ResponseCallback answer) {
    // A status request only reads. A join request names the ID to add, which is added only once.
    calls
        .repeatable()
        .post(
            urls.get(index),
            path,
            body,
            timeoutNanos,
            (code, response) -> {
              var _ = timers.after(0, () -> answer.done(code, response));
            });
  }
}
