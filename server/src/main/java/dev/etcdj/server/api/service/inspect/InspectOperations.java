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
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;

/// `etcdjpb.Inspect`. The responses name keys and users, so only root may call. No call needs a
/// leader or a proposal, and each response is built off the event loop by a [Report].
public final class InspectOperations {
  public final Report<UsageRequest, UsageResponse> usage;
  public final Report<TopRequest, TopResponse> top;
  public final Report<WatchStreamsRequest, WatchStreamsResponse> watchStreams;
  public final Report<LeaseHoldersRequest, LeaseHoldersResponse> leaseHolders;
  public final Report<SlowRequestsRequest, SlowRequestsResponse> slowRequests;
  public final Report<QuotasRequest, QuotasResponse> quotas;
  public final Report<DescribeRequest, DescribeResponse> describe;
  public final Report<RevisionTimesRequest, RevisionTimesResponse> revisionTimes;

  /// The source of one method's responses.
  ///
  /// @param executor runs `builder`; a call that it rejects fails with `too many requests`
  /// @param builder returns the response without its header, or throws an [EtcdException] for the
  ///     client. No number in the request is negative.
  public record Report<Q, R>(Executor executor, Function<Q, R> builder) {
    /// Builds a response on the caller's thread, without a header.
    public R build(Q request) {
      return builder.apply(request);
    }
  }

  public InspectOperations(
      Report<UsageRequest, UsageResponse> usage,
      Report<TopRequest, TopResponse> top,
      Report<WatchStreamsRequest, WatchStreamsResponse> watchStreams,
      Report<LeaseHoldersRequest, LeaseHoldersResponse> leaseHolders,
      Report<SlowRequestsRequest, SlowRequestsResponse> slowRequests,
      Report<QuotasRequest, QuotasResponse> quotas,
      Report<DescribeRequest, DescribeResponse> describe,
      Report<RevisionTimesRequest, RevisionTimesResponse> revisionTimes) {
    this.usage = usage;
    this.top = top;
    this.watchStreams = watchStreams;
    this.leaseHolders = leaseHolders;
    this.slowRequests = slowRequests;
    this.quotas = quotas;
    this.describe = describe;
    this.revisionTimes = revisionTimes;
  }

  /// @param history samples the other reports, so it is built after them
  public List<Operation<?>> all(
      Supplier<ResponseHeader> header, Report<HistoryRequest, HistoryResponse> history) {
    return List.of(
        new Method<>(header, "Usage", UsageRequest.getDefaultInstance(), usage),
        new Method<>(header, "Top", TopRequest.getDefaultInstance(), top),
        new Method<>(
            header, "WatchStreams", WatchStreamsRequest.getDefaultInstance(), watchStreams),
        new Method<>(
            header, "LeaseHolders", LeaseHoldersRequest.getDefaultInstance(), leaseHolders),
        new Method<>(
            header, "SlowRequests", SlowRequestsRequest.getDefaultInstance(), slowRequests),
        new Method<>(header, "Quotas", QuotasRequest.getDefaultInstance(), quotas),
        new Method<>(header, "Describe", DescribeRequest.getDefaultInstance(), describe),
        new Method<>(
            header, "RevisionTimes", RevisionTimesRequest.getDefaultInstance(), revisionTimes),
        new Method<>(header, "History", HistoryRequest.getDefaultInstance(), history));
  }

  private static final class Method<Q extends Message, R extends Message>
      extends UnaryOperation<Q> {
    private final Supplier<ResponseHeader> header;
    private final Report<Q, R> report;

    Method(Supplier<ResponseHeader> header, String name, Q example, Report<Q, R> report) {
      super("etcdjpb.Inspect/" + name, example, LearnerPolicy.SERVED);
      this.header = header;
      this.report = report;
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
      Q request = call.request();
      try {
        report.executor().execute(() -> respond(call, request));
      } catch (RejectedExecutionException full) {
        throw RefusalReason.MAINTENANCE.exception();
      }
    }

    private void respond(UnaryCall<Q> call, Q request) {
      if (call.hasEnded()) {
        return;
      }
      try {
        Message.Builder response = report.build(request).toBuilder();
        Message complete =
            response
                .setField(response.getDescriptorForType().findFieldByName("header"), header.get())
                .build();
        call.loop().execute(() -> replyOrBuildAgain(call, complete));
      } catch (RuntimeException e) {
        call.failed(CallErrors.of(name(), e));
      }
    }

    /// The size of a report is known only when it is built. So one that finds no room is dropped,
    /// and is built again when its memory is reserved.
    private void replyOrBuildAgain(UnaryCall<Q> call, Message response) {
      if (call.responseMemory().reserve(response.getSerializedSize(), () -> read(call))) {
        call.reply(response);
      }
    }
  }
}
