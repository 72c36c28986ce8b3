package dev.etcdj.etcdctl.inspect;

import com.google.protobuf.ByteString;
import dev.etcdj.client.cluster.ClusterMember;
import dev.etcdj.client.internal.Calls;
import dev.etcdj.client.internal.Errors;
import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.client.watch.Watch;
import dev.etcdj.proto.etcdjpb.BackupGrpc;
import dev.etcdj.proto.etcdjpb.BackupRequest;
import dev.etcdj.proto.etcdjpb.BackupResponse;
import dev.etcdj.proto.etcdjpb.DescribeRequest;
import dev.etcdj.proto.etcdjpb.DescribeResponse;
import dev.etcdj.proto.etcdjpb.HistoryRequest;
import dev.etcdj.proto.etcdjpb.HistoryResponse;
import dev.etcdj.proto.etcdjpb.InspectGrpc;
import dev.etcdj.proto.etcdjpb.LeaseHoldersRequest;
import dev.etcdj.proto.etcdjpb.LeaseHoldersResponse;
import dev.etcdj.proto.etcdjpb.QuotasRequest;
import dev.etcdj.proto.etcdjpb.QuotasResponse;
import dev.etcdj.proto.etcdjpb.SlowRequestsRequest;
import dev.etcdj.proto.etcdjpb.SlowRequestsResponse;
import dev.etcdj.proto.etcdjpb.TopRequest;
import dev.etcdj.proto.etcdjpb.TopResponse;
import dev.etcdj.proto.etcdjpb.UsageRequest;
import dev.etcdj.proto.etcdjpb.UsageResponse;
import dev.etcdj.proto.etcdjpb.WatchStreamsRequest;
import dev.etcdj.proto.etcdjpb.WatchStreamsResponse;
import dev.etcdj.proto.etcdserverpb.AuthGrpc;
import dev.etcdj.proto.etcdserverpb.AuthStatusRequest;
import dev.etcdj.proto.etcdserverpb.AuthStatusResponse;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.ResponseHeader;
import dev.etcdj.proto.etcdserverpb.StatusRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.text.SafeText;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/// Makes calls to one member. Each call blocks, and throws `EtcdException` if it fails. A call to a
/// member that refuses connections fails at once.
///
/// Thread: safe.
public final class MemberInspector {
  /// A call that the member lacks or denies is not made again for this long, because a view that
  /// refreshes would fill the member's audit log.
  private static final Duration REFUSAL_LIFETIME = Duration.ofMinutes(1);

  private static final ClientInterceptor FAIL_FAST =
      new ClientInterceptor() {
        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(
            MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
          return next.newCall(method, options.withoutWaitForReady());
        }
      };

  private final ClusterMember member;
  private final String endpoint;
  private final Connector connector;

  /// By method.
  private final Map<String, Refusal> refusals = new ConcurrentHashMap<>();

  private record Refusal(EtcdException error, long nanos) {}

  MemberInspector(ClusterMember member, String endpoint, Connector connector) {
    this.member = member;
    this.endpoint = endpoint;
    this.connector = connector;
  }

  /// Returns the entry of the member list. If only the endpoint is known, its ID is 0 and its name
  /// is the endpoint.
  public ClusterMember member() {
    return member;
  }

  /// Returns the member's ID, or 0 if it is not known.
  public long id() {
    return member.id();
  }

  /// Returns the member's name, or its ID if it has never started.
  public String name() {
    return member.started() ? SafeText.of(member.name()) : Long.toHexString(member.id());
  }

  /// Returns where the member is asked; empty if it has never started.
  public String endpoint() {
    return endpoint;
  }

  /// Returns the member's status.
  public StatusResponse status() {
    var wire = call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    checkSender(wire.getHeader());
    return StatusResponse.of(wire);
  }

  /// Returns the metrics in `described`. If the member lacks or denies that call, it fetches
  /// `/metrics`, which etcd has too and which needs no permission.
  public String metricsText(Reply<DescribeResponse> described) {
    if (!described.isUnsupported() && !described.isDenied()) {
      return described.get().getMetrics();
    }
    try {
      return connector.metrics(endpoint);
    } catch (IOException e) {
      throw new EtcdException(RpcError.Code.UNAVAILABLE, EndpointDiagnosis.cause(e));
    }
  }

  /// Returns the member's metrics.
  public MetricsPage metrics() {
    return MetricsPage.parse(metricsText(Reply.of(this, MemberInspector::describe)));
  }

  /// Calls `Auth.AuthStatus`.
  public AuthStatusResponse authStatus() {
    return inspect(
        AuthGrpc.getAuthStatusMethod(),
        AuthStatusRequest.getDefaultInstance(),
        AuthStatusResponse::getHeader);
  }

  /// Calls `Inspect.Describe`.
  public DescribeResponse describe() {
    return inspect(
        InspectGrpc.getDescribeMethod(),
        DescribeRequest.getDefaultInstance(),
        DescribeResponse::getHeader);
  }

  /// Calls `Inspect.Usage`.
  public UsageResponse usage(ByteString prefix, int depth, int limit) {
    return usage(
        UsageRequest.newBuilder().setPrefix(prefix).setDepth(depth).setLimit(limit).build());
  }

  /// Calls `Inspect.Usage`.
  public UsageResponse usage(UsageRequest request) {
    return inspect(InspectGrpc.getUsageMethod(), request, UsageResponse::getHeader);
  }

  /// Calls `Inspect.Top`.
  public TopResponse top(TopRequest.Group group, TopRequest.Order order, int limit) {
    return inspect(
        InspectGrpc.getTopMethod(),
        TopRequest.newBuilder().setGroup(group).setOrder(order).setLimit(limit).build(),
        TopResponse::getHeader);
  }

  /// Calls `Inspect.WatchStreams`.
  public WatchStreamsResponse watchStreams(int limit) {
    return inspect(
        InspectGrpc.getWatchStreamsMethod(),
        WatchStreamsRequest.newBuilder().setLimit(limit).build(),
        WatchStreamsResponse::getHeader);
  }

  /// Calls `Inspect.LeaseHolders`.
  public LeaseHoldersResponse leaseHolders(int limit) {
    return inspect(
        InspectGrpc.getLeaseHoldersMethod(),
        LeaseHoldersRequest.newBuilder().setLimit(limit).build(),
        LeaseHoldersResponse::getHeader);
  }

  /// Calls `Inspect.SlowRequests`.
  public SlowRequestsResponse slowRequests(int limit) {
    return inspect(
        InspectGrpc.getSlowRequestsMethod(),
        SlowRequestsRequest.newBuilder().setLimit(limit).build(),
        SlowRequestsResponse::getHeader);
  }

  /// Calls `Inspect.History`.
  public HistoryResponse history() {
    return inspect(
        InspectGrpc.getHistoryMethod(),
        HistoryRequest.getDefaultInstance(),
        HistoryResponse::getHeader);
  }

  /// Calls `Inspect.Quotas`.
  public QuotasResponse quotas() {
    return inspect(
        InspectGrpc.getQuotasMethod(),
        QuotasRequest.getDefaultInstance(),
        QuotasResponse::getHeader);
  }

  /// Calls `Backup.Status`, which fails with `FAILED_PRECONDITION` if there is no backup.
  public BackupResponse backup() {
    return call(BackupGrpc.getStatusMethod(), BackupRequest.getDefaultInstance());
  }

  /// Returns the certificate that the member presents; empty without TLS, or if it does not
  /// respond.
  public Optional<X509Certificate> serverCertificate() {
    try {
      return connector.certificate(endpoint);
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /// Returns the API for watches on this member.
  public Watch watch() {
    return new Watch(calls());
  }

  /// Makes any unary call, with the usual timeout.
  public <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    return call(method, request, connector.timeout());
  }

  /// Makes any unary call. If the token has expired, it logs in again and repeats the call once.
  public <Q, R> R call(MethodDescriptor<Q, R> method, Q request, Duration timeout) {
    try {
      return attempt(method, request, timeout);
    } catch (EtcdException e) {
      if (!e.text().endsWith(RpcError.INVALID_AUTH_TOKEN.text())
          && !e.text().endsWith(RpcError.AUTH_OLD_REVISION.text())) {
        throw e;
      }
      connector.logInAgain();
      return attempt(method, request, timeout);
    }
  }

  private <Q, R> R attempt(MethodDescriptor<Q, R> method, Q request, Duration timeout) {
    Calls calls = calls().through(FAIL_FAST);
    try {
      return ClientCalls.blockingUnaryCall(
          calls.with(calls.settings().withTimeout(timeout)).boundedStream(method), request);
    } catch (StatusRuntimeException e) {
      Status status = e.getStatus();
      throw status.getCode() == Status.Code.UNAVAILABLE && status.getCause() != null
          ? new EtcdException(RpcError.Code.UNAVAILABLE, EndpointDiagnosis.cause(status.getCause()))
          : Errors.of(status);
    }
  }

  private Calls calls() {
    if (endpoint.isEmpty()) {
      throw new EtcdException(RpcError.Code.UNAVAILABLE, "the member has never started");
    }
    try {
      return connector.calls(endpoint);
    } catch (IllegalArgumentException e) {
      throw new EtcdException(RpcError.Code.UNAVAILABLE, String.valueOf(e.getMessage()));
    }
  }

  private <Q, R> R inspect(
      MethodDescriptor<Q, R> method, Q request, Function<R, ResponseHeader> header) {
    Refusal refusal = refusals.get(method.getFullMethodName());
    if (refusal != null && System.nanoTime() - refusal.nanos < REFUSAL_LIFETIME.toNanos()) {
      throw refusal.error;
    }
    Reply<R> reply = Reply.of(this, _ -> call(method, request));
    EtcdException error = reply.error();
    if (error != null && (reply.isUnsupported() || reply.isDenied())) {
      refusals.put(method.getFullMethodName(), new Refusal(error, System.nanoTime()));
    }
    checkSender(header.apply(reply.get()));
    return reply.get();
  }

  /// Members that advertise a loopback address may all advertise the same one.
  private void checkSender(ResponseHeader header) {
    if (member.id() != 0 && header.getMemberId() != member.id()) {
      throw new EtcdException(
          RpcError.Code.UNAVAILABLE,
          "member " + Long.toHexString(header.getMemberId()) + " answers at its endpoint");
    }
  }
}
