package dev.etcdj.etcdutl.undo;

import com.google.protobuf.ByteString;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.internal.Calls;
import dev.etcdj.client.internal.Errors;
import dev.etcdj.client.internal.Retry;
import dev.etcdj.client.internal.Transport;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.Kv;
import dev.etcdj.client.kv.TxnRequest;
import dev.etcdj.client.kv.TxnResponse;
import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.client.transport.UserPassword;
import dev.etcdj.proto.etcdjpb.InspectGrpc;
import dev.etcdj.proto.etcdjpb.RevisionTimesRequest;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.etcdserverpb.Member;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/// The calls of an undo to a running cluster. They block, outlast an election, and throw
/// [EtcdException].
///
/// It uses the client's transport directly, because the stable API has neither `etcdjpb.Inspect`
/// nor the fragments of a watch response.
public final class LiveCluster implements AutoCloseable {
  private static final int MAX_RETRIES = 10;
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /// The refusal of a prefix quota that waiting ends.
  private static final Pattern RATE_QUOTA =
      Pattern.compile("is limited to [1-9]\\d* write.bytes.per.second$");

  private final ClientConfig config;
  private final Calls calls;

  public LiveCluster(ClientConfig config) {
    this(config, UnaryOperator.identity());
  }

  /// @param intercept lets a test lose requests and responses
  LiveCluster(ClientConfig config, UnaryOperator<Calls> intercept) {
    this.config = config;
    this.calls = intercept.apply(connect(config, config.endpoints()));
  }

  private static Calls connect(ClientConfig config, List<String> endpoints) {
    Transport transport =
        Transport.open(
            endpoints,
            new Transport.Options(
                config.connectTimeout(),
                config.pings(),
                config.limits(),
                config.tls(),
                config.tokens(),
                config.observers()));
    UserPassword user = config.user();
    return (user == null ? transport : transport.as(user))
        .calls(new CallSettings(config.callTimeout(), false));
  }

  /// Returns the cluster's ID and revision. The first attempt may use its time up for connecting.
  /// Only one more follows, so that a wrong endpoint fails soon.
  public ResponseHeader header(ByteString prefix) throws IOException {
    try {
      return read(1, () -> new Kv(calls).get(KeyRange.prefix(prefix).key())).header();
    } catch (EtcdException e) {
      if (!isTransient(e)) {
        throw e;
      }
      throw new IOException(
          "no response from %s: %s; `etcdctl-j endpoint health` with the same flags names the cause"
              .formatted(String.join(",", config.endpoints()), e.text()),
          e);
    }
  }

  /// @param revision 0 to read each page at the newest revision, which no compaction can interrupt
  public KeyCursor keys(ByteString prefix, long revision) {
    return new RangePager(this, KeyRange.prefix(prefix), revision);
  }

  /// Returns the first revision that is not compacted. No call of etcd tells it, so this searches.
  public long oldestRevision(ByteString prefix) throws IOException {
    GetRequest probe = GetRequest.of(KeyRange.single(KeyRange.prefix(prefix).key()));
    long low = 1;
    for (long high = header(prefix).revision(); low < high; ) {
      long middle = (low + high) >>> 1;
      try {
        var _ = get(probe.withRevision(middle));
        high = middle;
      } catch (EtcdException e) {
        if (!is(e, RpcError.COMPACTED)) {
          throw e;
        }
        low = middle + 1;
      }
    }
    return low;
  }

  public List<Long> memberIds() {
    return read(
        MAX_RETRIES,
        () ->
            calls.unary(
                ClusterGrpc.getMemberListMethod(),
                MemberListRequest.getDefaultInstance(),
                Retry.READ,
                response -> response.getMembersList().stream().map(Member::getID).toList()));
  }

  GetResponse get(GetRequest request) {
    return read(MAX_RETRIES, () -> new Kv(calls).get(request));
  }

  /// Sends a transaction once, and does not wait for it.
  CompletableFuture<TxnResponse> send(TxnRequest request) {
    return new Kv(calls).txn(request);
  }

  /// Waits for a transaction, and sends it again if the cluster has refused it for the moment.
  ///
  /// @param sent what [#send] has returned for `request`
  /// @param isRepeatable whether it is also sent again after an unknown outcome
  /// @return whether its conditions held
  boolean finish(TxnRequest request, CompletableFuture<TxnResponse> sent, boolean isRepeatable) {
    Iterator<CompletableFuture<TxnResponse>> first = List.of(sent).iterator();
    return retry(
            MAX_RETRIES,
            isRepeatable ? LiveCluster::isTransient : LiveCluster::isRefusal,
            () -> first.hasNext() ? first.next() : send(request))
        .succeeded();
  }

  boolean hasLease(long id) {
    LeaseTimeToLiveRequest request = LeaseTimeToLiveRequest.newBuilder().setID(id).build();
    return read(
        MAX_RETRIES,
        () ->
            calls.unary(
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                request,
                Retry.READ,
                response -> response.getTTL() >= 0));
  }

  List<String> endpoints() {
    return config.endpoints();
  }

  /// Asks the member at `endpoint` when it had which revision.
  RevisionTimes times(String endpoint, InstantSource clock) {
    Calls member = connect(config, List.of(endpoint));
    Supplier<CompletableFuture<RevisionTimes>> call =
        () ->
            member.unary(
                InspectGrpc.getRevisionTimesMethod(),
                RevisionTimesRequest.getDefaultInstance(),
                Retry.READ,
                response -> new RevisionTimes(response.getSpansList(), clock.instant()));
    try {
      // The first response waits while classes load, which would shift its times.
      var _ = await(call.get());
      return await(call.get());
    } finally {
      member.transport().close();
    }
  }

  <Q, R> ClientCall<Q, R> stream(MethodDescriptor<Q, R> method) {
    return calls.stream(method);
  }

  /// Only for calls that change nothing.
  private static <T> T read(int retries, Supplier<CompletableFuture<T>> call) {
    return retry(retries, LiveCluster::isTransient, call);
  }

  private static <T> T retry(
      int retries, Predicate<EtcdException> mayRepeat, Supplier<CompletableFuture<T>> call) {
    int failures = 0;
    while (true) {
      try {
        return await(call.get());
      } catch (EtcdException e) {
        if (RATE_QUOTA.matcher(e.text()).find()) {
          LockSupport.parkNanos(PAUSE_NANOS);
        } else if (mayRepeat.test(e) && failures < retries) {
          LockSupport.parkNanos(PAUSE_NANOS * failures++);
        } else {
          throw e;
        }
      }
    }
  }

  private static <T> T await(CompletableFuture<T> response) {
    try {
      return response.join();
    } catch (CompletionException e) {
      throw Errors.of(e);
    }
  }

  private static boolean isTransient(EtcdException error) {
    return error.code() == RpcError.Code.UNAVAILABLE
        || error.code() == RpcError.Code.DEADLINE_EXCEEDED
        || is(error, RpcError.CONTEXT_DEADLINE_EXCEEDED)
        || is(error, RpcError.CONTEXT_CANCELED)
        || isRefusal(error);
  }

  /// The cluster gives these errors only to a request that it has not proposed.
  private static boolean isRefusal(EtcdException error) {
    return is(error, RpcError.PROPOSAL_DROPPED) || is(error, RpcError.REQUEST_TOO_MANY_REQUESTS);
  }

  /// Whether a write that has ended with `error` may have been applied.
  static boolean isOutcomeUnknown(EtcdException error) {
    return isTransient(error) && !isRefusal(error);
  }

  static boolean is(EtcdException error, RpcError expected) {
    return error.text().equals(expected.text());
  }

  /// Whether a message has exceeded a size limit of etcd, grpc-go or grpc-java.
  static boolean isTooLarge(EtcdException error) {
    return is(error, RpcError.REQUEST_TOO_LARGE)
        || error.text().contains("larger than max")
        || error.text().contains("exceeds maximum size");
  }

  @Override
  public void close() {
    calls.transport().close();
  }
}
