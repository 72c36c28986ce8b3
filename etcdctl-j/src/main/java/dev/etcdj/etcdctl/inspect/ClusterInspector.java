package dev.etcdj.etcdctl.inspect;

import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.cluster.ClusterMember;
import dev.etcdj.client.transport.Endpoint;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.Member;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.etcdserverpb.MemberListResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Stream;

/// Finds the members of a cluster, and asks them in parallel. It needs no leader.
///
/// A member is asked at the endpoint that the user gave for it, because the URL that it advertises
/// may not be reachable from here, for example through a tunnel.
///
/// Thread: safe.
public final class ClusterInspector implements AutoCloseable {
  /// How long a member list is used before it is read again.
  private static final Duration LIST_LIFETIME = Duration.ofSeconds(2);

  private static final Duration RETRY_PAUSE = Duration.ofMillis(250);

  private final Connector connector;
  private final boolean wholeCluster;
  private final Duration firstTimeout;
  private final List<MemberInspector> endpoints;

  /// The given endpoints that are not the advertised URL of exactly one member, by member ID.
  private final Map<Long, String> aliases = new HashMap<>();

  private List<ClusterMember> listed = List.of();
  private List<MemberInspector> members = List.of();
  private long listedNanos;

  /// Connects only when it is first used.
  ///
  /// @param config its call timeout applies to the first member list, which includes connecting
  /// @param wholeCluster whether to ask all members, or only those at the configured endpoints
  /// @param timeout of each other call
  /// @param login renews the token that `config` supplies
  public ClusterInspector(
      ClientConfig config, boolean wholeCluster, Duration timeout, Runnable login) {
    Duration configured = config.callTimeout();
    this.firstTimeout = configured == null ? timeout : configured;
    this.connector = new Connector(config, timeout, login);
    this.wholeCluster = wholeCluster;
    this.endpoints =
        config.endpoints().stream()
            .filter(endpoint -> !endpoint.isBlank())
            .distinct()
            .map(
                endpoint ->
                    new MemberInspector(
                        new ClusterMember(0, endpoint, List.of(), List.of(endpoint), false),
                        endpoint,
                        connector))
            .toList();
  }

  /// Returns the configured endpoints, for when there is no member list.
  public List<MemberInspector> endpoints() {
    return endpoints;
  }

  /// Returns the members to ask, sorted by name. If no member responds, the last list stays.
  ///
  /// @throws EtcdException if no member has ever sent the list
  public synchronized List<MemberInspector> members() {
    boolean first = listed.isEmpty();
    if (!first && System.nanoTime() - listedNanos < LIST_LIFETIME.toNanos()) {
      return members;
    }
    try {
      if (first) {
        readFirstList();
      } else {
        listed = members(anyOf(start(members, member -> list(member, connector.timeout()))));
      }
    } catch (EtcdException e) {
      if (first && !wholeCluster && e.text().equals(RpcError.NOT_SUPPORTED_FOR_LEARNER.text())) {
        return endpoints;
      }
      if (first) {
        throw e;
      }
    }
    listedNanos = System.nanoTime();
    members = select();
    return members;
  }

  /// Asks all [#members] in parallel, and waits for them.
  public <T> List<Reply<T>> askAll(Function<MemberInspector, T> question) {
    return ask(members(), question);
  }

  /// Asks `members` in parallel, and waits for them.
  public static <T> List<Reply<T>> ask(
      List<MemberInspector> members, Function<MemberInspector, T> question) {
    return start(members, question).stream().map(CompletableFuture::join).toList();
  }

  /// Asks the member that is the first to send its status, for what all members have in common.
  ///
  /// @throws EtcdException if that member fails, or if none responds
  public <T> T first(Function<MemberInspector, T> question) {
    return question.apply(anyOf(start(members(), ClusterInspector::responding)));
  }

  /// Some versions of etcd send their status only to root. A refusal is a response too.
  private static MemberInspector responding(MemberInspector member) {
    Reply<?> status = Reply.of(member, MemberInspector::status);
    if (!status.isDenied()) {
      var _ = status.get();
    }
    return member;
  }

  private static <T> List<CompletableFuture<Reply<T>>> start(
      List<MemberInspector> members, Function<MemberInspector, T> question) {
    return members.stream()
        .map(
            member ->
                CompletableFuture.supplyAsync(
                    () -> Reply.of(member, question), Thread::startVirtualThread))
        .toList();
  }

  /// Returns the first response without waiting for the others, or throws the first one's error.
  private static <T> T anyOf(List<CompletableFuture<Reply<T>>> replies) {
    List<CompletableFuture<Reply<T>>> waiting = new ArrayList<>(replies);
    while (!waiting.isEmpty()) {
      CompletableFuture.anyOf(waiting.toArray(CompletableFuture<?>[]::new)).join();
      for (CompletableFuture<Reply<T>> reply : List.copyOf(waiting)) {
        if (reply.isDone()) {
          if (reply.join().isOk()) {
            return reply.join().get();
          }
          waiting.remove(reply);
        }
      }
    }
    return replies.getFirst().join().get();
  }

  /// Waits for a member that is starting, as the other commands do.
  private void readFirstList() {
    long end = System.nanoTime() + firstTimeout.toNanos();
    while (true) {
      List<CompletableFuture<Reply<MemberListResponse>>> lists =
          start(endpoints, member -> list(member, firstTimeout));
      try {
        listed = members(anyOf(lists));
        findAliases(lists);
        return;
      } catch (EtcdException e) {
        if (e.code() != RpcError.Code.UNAVAILABLE || System.nanoTime() - end > 0) {
          throw e;
        }
        LockSupport.parkNanos(RETRY_PAUSE.toNanos());
      }
    }
  }

  private static MemberListResponse list(MemberInspector member, Duration timeout) {
    return member.call(
        ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance(), timeout);
  }

  private static List<ClusterMember> members(MemberListResponse list) {
    return list.getMembersList().stream().map(ClusterInspector::member).toList();
  }

  private static ClusterMember member(Member wire) {
    return new ClusterMember(
        wire.getID(),
        wire.getName(),
        List.copyOf(wire.getPeerURLsList()),
        List.copyOf(wire.getClientURLsList()),
        wire.getIsLearner());
  }

  private void findAliases(List<CompletableFuture<Reply<MemberListResponse>>> lists) {
    for (int i = 0; i < endpoints.size(); i++) {
      String endpoint = endpoints.get(i).endpoint();
      if (listed.stream().filter(member -> urlAt(member, endpoint).isPresent()).count() != 1) {
        Reply<MemberListResponse> reply = lists.get(i).join();
        if (reply.isOk()) {
          aliases.put(reply.get().getHeader().getMemberId(), endpoint);
        }
      }
    }
  }

  private List<MemberInspector> select() {
    List<MemberInspector> selected = new ArrayList<>();
    for (ClusterMember member : listed) {
      Optional<String> given = givenEndpoint(member);
      if (wholeCluster || given.isPresent()) {
        String endpoint = given.or(() -> member.clientUrls().stream().findFirst()).orElse("");
        selected.add(
            members.stream()
                .filter(known -> known.member().equals(member))
                .findFirst()
                .orElseGet(() -> new MemberInspector(member, endpoint, connector)));
      }
    }
    if (!wholeCluster || selected.isEmpty()) {
      // An endpoint whose member is not known must not disappear from the result.
      for (MemberInspector endpoint : endpoints) {
        if (selected.stream().noneMatch(one -> sameAddress(one.endpoint(), endpoint.endpoint()))) {
          selected.add(endpoint);
        }
      }
    }
    return selected.stream().sorted(Comparator.comparing(MemberInspector::name)).toList();
  }

  private Optional<String> givenEndpoint(ClusterMember member) {
    return Stream.concat(
            Stream.ofNullable(aliases.get(member.id())),
            endpoints.stream()
                .map(MemberInspector::endpoint)
                .filter(endpoint -> !aliases.containsValue(endpoint))
                .flatMap(endpoint -> urlAt(member, endpoint).stream()))
        .findFirst();
  }

  private static Optional<String> urlAt(ClusterMember member, String endpoint) {
    return member.clientUrls().stream().filter(url -> sameAddress(url, endpoint)).findFirst();
  }

  private static boolean sameAddress(String one, String other) {
    try {
      return address(one).equals(address(other));
    } catch (IllegalArgumentException malformed) {
      return one.equals(other);
    }
  }

  private static String address(String text) {
    Endpoint endpoint = Endpoint.parse(text);
    return endpoint.socketFile().orElse(endpoint.authority());
  }

  @Override
  public void close() {
    connector.close();
  }
}
