package dev.etcdj.server.member;

import dev.etcdj.core.node.StateMachine;
import dev.etcdj.core.pipeline.CallLifecycle;
import dev.etcdj.core.pipeline.RequestObserver;
import dev.etcdj.core.pipeline.RequestRecord;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.core.statemachine.state.AuthStore;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AuthStatusRequest;
import dev.etcdj.server.config.LogConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.observability.audit.AuditLog;
import dev.etcdj.server.observability.metrics.ServerMetrics;
import dev.etcdj.server.observability.slowlog.SlowLog;
import dev.etcdj.server.observability.traffic.Traffic;
import java.time.InstantSource;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Connects the top lists, the slow log and the audit log to a member's requests.
final class RequestObservers implements RequestObserver, AutoCloseable {
  final Traffic traffic;
  final SlowLog slowLog;
  private final LongSupplier nanoClock;
  private final @Nullable AuditLog audit;
  private final Predicate<RequestRecord> unranked;

  RequestObservers(
      MemberContext context, StateMachine machine, MemberEvents events, ServerMetrics metrics) {
    ServerConfig config = context.config();
    this.nanoClock = context.nanoClock();
    LogConfig.Audit settings = config.logs().audit();
    long share = context.memory().accountingBytes();
    long auditBytes = settings == null ? 0 : share / 2;
    long quarter = (share - auditBytes) / 4;
    this.traffic = new Traffic(3 * quarter, nanos());
    this.slowLog =
        new SlowLog(
            new SlowLog.Thresholds(
                config.timing().slowRequestNanos(), config.timing().slowApplyNanos()),
            quarter,
            context.slowWork().slowLog(),
            InstantSource.system(),
            nanos());
    this.audit =
        settings == null
            ? null
            : new AuditLog(settings, config.identity().name(), auditBytes, InstantSource.system());
    AuthStore auth = machine.state().auth();
    this.unranked =
        request -> request.call().claimsToInspect() && mayStayUnranked(request, auth.current());
    var _ = machine.timers().every(SlowLog.REPORT_NANOS, slowLog::reportOmitted);
    metrics.slowRequests.bind(slowLog::total);
    if (audit != null) {
      metrics.auditLines.bind(audit::written);
      metrics.auditDroppedLines.bind(audit::dropped);
      events.onOwnEntryApplied(audit::ownEntryApplied);
    }
  }

  /// Opens the audit log. Call it before any port listens.
  void start() {
    if (audit != null) {
      audit.start();
    }
  }

  /// Any client can claim to inspect, so the claim hides no write of a key, and holds only for a
  /// user who may read the lists.
  private static boolean mayStayUnranked(RequestRecord request, AuthState auth) {
    return (!request.isWrite()
            || request.request() instanceof AlarmRequest
            || request.request() instanceof AuthStatusRequest)
        && (!auth.enabled() || auth.hasRole(request.call().user(), AuthState.ROOT));
  }

  @Override
  public long nanos() {
    return nanoClock.getAsLong();
  }

  @Override
  public void ended(RequestRecord request) {
    // An operator who looks at the lists should not find the tool at their top.
    if (!request.call().isInspection()) {
      traffic.ended(request, unranked);
      slowLog.ended(request);
    }
    if (audit != null) {
      audit.ended(request);
    }
  }

  @Override
  public void eventsSent(CallLifecycle<?> stream, long bytes) {
    traffic.eventsSent(stream, bytes, nanos());
  }

  /// See [AuditLog#peerRequest].
  void peerRequest(String address, String path, OptionalLong bytes) {
    if (audit != null) {
      audit.peerRequest(address, path, bytes);
    }
  }

  @Override
  public void close() {
    if (audit != null) {
      audit.close();
    }
  }
}
