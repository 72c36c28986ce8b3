package dev.etcdj.server.member;

import dev.etcdj.core.node.StateMachine;
import dev.etcdj.core.pipeline.CallLifecycle;
import dev.etcdj.core.pipeline.RequestObserver;
import dev.etcdj.core.pipeline.RequestRecord;
import dev.etcdj.core.statemachine.apply.AppliedEntry;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.core.statemachine.state.AuthStore;
import dev.etcdj.mvcc.watch.WatchHub;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AuthStatusRequest;
import dev.etcdj.server.admission.memory.MemoryBudget;
import dev.etcdj.server.api.service.Services;
import dev.etcdj.server.api.service.inspect.InspectOperations;
import dev.etcdj.server.config.LogConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.observability.audit.AuditLog;
import dev.etcdj.server.observability.metrics.ServerMetrics;
import dev.etcdj.server.observability.slowlog.SlowLog;
import dev.etcdj.server.observability.traffic.LeaseHolders;
import dev.etcdj.server.observability.traffic.Traffic;
import dev.etcdj.server.observability.traffic.WatchStreams;
import java.time.InstantSource;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Connects the top lists, the slow log and the audit log to a member's requests.
final class RequestObservers implements RequestObserver, AutoCloseable {
  private final LongSupplier nanoClock;
  private final SlowWork slowWork;
  private final Traffic traffic;
  private final SlowLog slowLog;
  private final @Nullable AuditLog audit;

  // Set before any port listens.
  private Predicate<RequestRecord> unranked = _ -> false;

  RequestObservers(
      ServerConfig config, MemoryBudget memory, SlowWork slowWork, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.slowWork = slowWork;
    LogConfig.Audit settings = config.logs().audit();
    long share = memory.accountingBytes();
    long auditBytes = settings == null ? 0 : share / 2;
    long quarter = (share - auditBytes) / 4;
    this.traffic = new Traffic(3 * quarter, nanos());
    this.slowLog =
        new SlowLog(
            new SlowLog.Thresholds(
                config.timing().slowRequestNanos(), config.timing().slowApplyNanos()),
            quarter,
            slowWork.slowLog(),
            InstantSource.system(),
            nanos());
    this.audit =
        settings == null
            ? null
            : new AuditLog(settings, config.identity().name(), auditBytes, InstantSource.system());
  }

  /// Call it before any port listens.
  void start(Services operations, StateMachine machine, WatchHub watches, ServerMetrics metrics) {
    InspectOperations inspect = operations.inspect();
    inspect.top.connect(slowWork.reports(), request -> traffic.top(request, nanos()));
    inspect.slowRequests.connect(slowWork.reports(), slowLog::latest);
    inspect.watchStreams.connect(
        slowWork.reports(),
        request ->
            new WatchStreams(watches.revision(), nanos())
                .report(operations.watchStreams(), request));
    inspect.leaseHolders.connect(
        slowWork.reportScans(), request -> LeaseHolders.of(machine.state().leases(), request));
    var _ = machine.timers().every(SlowLog.REPORT_NANOS, slowLog::reportOmitted);
    metrics.slowRequests.bind(slowLog::total);
    if (audit != null) {
      metrics.auditLines.bind(audit::written);
      metrics.auditDroppedLines.bind(audit::dropped);
      audit.start();
    }
    AuthStore auth = machine.state().auth();
    unranked =
        request -> request.call().claimsToInspect() && mayStayUnranked(request, auth.current());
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

  /// See [AuditLog#ownEntryApplied].
  void ownEntryApplied(AppliedEntry entry) {
    if (audit != null) {
      audit.ownEntryApplied(entry);
    }
  }

  @Override
  public void close() {
    if (audit != null) {
      audit.close();
    }
  }
}
