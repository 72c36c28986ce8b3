package dev.etcdj.server.api.service.inspect;

import com.google.protobuf.Message;
import dev.etcdj.core.pipeline.CallErrors;
import dev.etcdj.core.pipeline.LearnerPolicy;
import dev.etcdj.core.pipeline.Operation;
import dev.etcdj.core.pipeline.UnaryCall;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.proto.etcdjpb.DescribeRequest;
import dev.etcdj.proto.etcdjpb.DescribeResponse;
import dev.etcdj.proto.etcdjpb.HistoryRequest;
import dev.etcdj.proto.etcdjpb.HistoryResponse;
import dev.etcdj.proto.etcdjpb.LeaseHoldersRequest;
import dev.etcdj.proto.etcdjpb.LeaseHoldersResponse;
import dev.etcdj.proto.etcdjpb.QuotasRequest;
import dev.etcdj.proto.etcdjpb.QuotasResponse;
import dev.etcdj.proto.etcdjpb.RevisionTimesRequest;
import dev.etcdj.proto.etcdjpb.RevisionTimesResponse;
import dev.etcdj.proto.etcdjpb.SlowRequestsRequest;
import dev.etcdj.proto.etcdjpb.SlowRequestsResponse;
import dev.etcdj.proto.etcdjpb.TopRequest;
import dev.etcdj.proto.etcdjpb.TopResponse;
import dev.etcdj.proto.etcdjpb.UsageRequest;
import dev.etcdj.proto.etcdjpb.UsageResponse;
import dev.etcdj.proto.etcdjpb.WatchStreamsRequest;
import dev.etcdj.proto.etcdjpb.WatchStreamsResponse;
import dev.etcdj.proto.etcdserverpb.ResponseHeader;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.transport.http.Route;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// `etcdjpb.Inspect`. The responses name keys and users, so only root may call. No call needs a
/// leader or a proposal, and each is built off the event loop by what the member connects to it.
public final class InspectOperations {
  public final Report<UsageRequest, UsageResponse> usage;
  public final Report<TopRequest, TopResponse> top;
  public final Report<WatchStreamsRequest, WatchStreamsResponse> watchStreams;
  public final Report<LeaseHoldersRequest, LeaseHoldersResponse> leaseHolders;
  public final Report<SlowRequestsRequest, SlowRequestsResponse> slowRequests;
  public final Report<QuotasRequest, QuotasResponse> quotas;
  public final Report<DescribeRequest, DescribeResponse> describe;
  public final Report<RevisionTimesRequest, RevisionTimesResponse> revisionTimes;
  public final Report<HistoryRequest, HistoryResponse> history;

  public InspectOperations(Supplier<ResponseHeader> header) {
    usage = new Report<>(header, "Usage", UsageRequest.getDefaultInstance());
    top = new Report<>(header, "Top", TopRequest.getDefaultInstance());
    watchStreams = new Report<>(header, "WatchStreams", WatchStreamsRequest.getDefaultInstance());
    leaseHolders = new Report<>(header, "LeaseHolders", LeaseHoldersRequest.getDefaultInstance());
    slowRequests = new Report<>(header, "SlowRequests", SlowRequestsRequest.getDefaultInstance());
    quotas = new Report<>(header, "Quotas", QuotasRequest.getDefaultInstance());
    describe = new Report<>(header, "Describe", DescribeRequest.getDefaultInstance());
    revisionTimes =
        new Report<>(header, "RevisionTimes", RevisionTimesRequest.getDefaultInstance());
    history = new Report<>(header, "History", HistoryRequest.getDefaultInstance());
  }

  public List<Operation<?>> all() {
    return List.of(
        usage,
        top,
        watchStreams,
        leaseHolders,
        slowRequests,
        quotas,
        describe,
        revisionTimes,
        history);
  }

  /// One method of the service.
  public static final class Report<Q extends Message, R extends Message> extends UnaryOperation<Q> {
    private record Source<Q, R>(Executor executor, Function<Q, R> build) {}

    private final Supplier<ResponseHeader> header;

    /// Set before any port listens, and read by the event loops.
    private volatile @Nullable Source<Q, R> source;

    private Report(Supplier<ResponseHeader> header, String method, Q example) {
      super("etcdjpb.Inspect/" + method, example, LearnerPolicy.SERVED);
      this.header = header;
    }

    /// @param executor runs `build`; a call that it rejects fails with `too many requests`
    /// @param build returns the response without its header, or throws an [EtcdException] for the
    ///     client. No number in the request is negative.
    public void connect(Executor executor, Function<Q, R> build) {
      source = new Source<>(executor, build);
    }

    /// Builds a response for the member itself, on the caller's thread and without a header.
    public R build(Q request) {
      return Objects.requireNonNull(source, "not connected").build.apply(request);
    }

    @Override
    protected boolean isInspection() {
      return true;
    }

    @Override
    public Permission permission(Q request) {
      return Permission.ROOT;
    }

    @Override
    public void validate(Q request) {
      request
          .getAllFields()
          .forEach(
              (field, value) -> {
                if (value instanceof Integer number && number < 0) {
                  throw new EtcdException(
                      RpcError.Code.INVALID_ARGUMENT,
                      "etcdserver: " + field.getName() + " must not be negative");
                }
              });
    }

    @Override
    public Route route(Q request) {
      return Route.READ_SERIALIZABLE;
    }

    @Override
    protected void read(UnaryCall<Q> call) {
      Source<Q, R> connected = source;
      if (connected == null) {
        throw new EtcdException(RpcError.Code.UNIMPLEMENTED, "unknown method " + name());
      }
      Q request = call.request();
      try {
        connected.executor.execute(() -> answer(call, request, connected.build));
      } catch (RejectedExecutionException full) {
        throw RefusalReason.MAINTENANCE.exception();
      }
    }

    private void answer(UnaryCall<Q> call, Q request, Function<Q, R> build) {
      if (call.hasEnded()) {
        return;
      }
      try {
        Message.Builder response = build.apply(request).toBuilder();
        Message complete =
            response
                .setField(response.getDescriptorForType().findFieldByName("header"), header.get())
                .build();
        call.loop().execute(() -> call.reply(complete));
      } catch (RuntimeException e) {
        call.failed(CallErrors.of(name(), e));
      }
    }
  }
}
