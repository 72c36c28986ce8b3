package dev.etcdj.server.observability.audit;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.RequestRecord;
import dev.etcdj.core.statemachine.apply.AppliedEntry;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.wire.RequestNames;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AuthenticateRequest;
import dev.etcdj.proto.etcdserverpb.DowngradeRequest;
import dev.etcdj.proto.etcdserverpb.SnapshotRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.config.LogConfig;
import dev.etcdj.server.observability.logging.RotatingFile;
import dev.etcdj.server.observability.requests.ProposedRequest;
import java.time.InstantSource;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Decides which requests get a line in the audit log, and with which result. Only the member that
/// received a request writes its line, because only it knows the client. Thread-safe.
public final class AuditLog implements AutoCloseable {
  /// The methods that change the store. One that was not proposed has changed nothing.
  private static final Set<String> STORE_CHANGES =
      Set.of(
          "etcdserverpb.KV/Put",
          "etcdserverpb.KV/DeleteRange",
          "etcdserverpb.KV/Txn",
          "etcdserverpb.KV/Compact",
          "etcdserverpb.Lease/LeaseGrant",
          "etcdserverpb.Lease/LeaseRevoke");

  /// The methods that change users, members or the member itself.
  private static final Set<String> ADMIN_CHANGES =
      Set.of(
          "etcdserverpb.Auth/AuthEnable",
          "etcdserverpb.Auth/AuthDisable",
          "etcdserverpb.Auth/UserAdd",
          "etcdserverpb.Auth/UserDelete",
          "etcdserverpb.Auth/UserChangePassword",
          "etcdserverpb.Auth/UserGrantRole",
          "etcdserverpb.Auth/UserRevokeRole",
          "etcdserverpb.Auth/RoleAdd",
          "etcdserverpb.Auth/RoleDelete",
          "etcdserverpb.Auth/RoleGrantPermission",
          "etcdserverpb.Auth/RoleRevokePermission",
          "etcdserverpb.Cluster/MemberAdd",
          "etcdserverpb.Cluster/MemberRemove",
          "etcdserverpb.Cluster/MemberUpdate",
          "etcdserverpb.Cluster/MemberPromote",
          "etcdserverpb.Maintenance/Alarm",
          "etcdserverpb.Maintenance/Defragment",
          "etcdserverpb.Maintenance/MoveLeader",
          "etcdserverpb.Maintenance/Downgrade",
          "etcdjpb.Backup/Snapshot",
          "etcdjpb.Backup/Claim");

  private static final List<RpcError> DENIALS =
      List.of(
          RpcError.PERMISSION_DENIED,
          RpcError.USER_EMPTY,
          RpcError.INVALID_AUTH_TOKEN,
          RpcError.AUTH_FAILED,
          RpcError.NO_PASSWORD_USER);

  private final String member;
  private final InstantSource clock;
  private final AuditWriter writer;

  /// Opens nothing until [#start].
  ///
  /// @param member this member's name
  /// @param memoryBytes for the lines that wait for the file
  public AuditLog(LogConfig.Audit settings, String member, long memoryBytes, InstantSource clock) {
    this.member = member;
    this.clock = clock;
    this.writer =
        new AuditWriter(
            new RotatingFile(settings.file(), settings.rotation(), clock),
            memoryBytes,
            count -> new AuditLine(clock.instant(), member).number("dropped", count).toBytes());
  }

  public void start() {
    writer.start();
  }

  /// Runs on the request's loop.
  public void ended(RequestRecord record) {
    EtcdException error = record.error();
    boolean denied = error != null && isDenial(error);
    // A snapshot changes nothing, but it copies every value and password hash.
    boolean copied = record.request() instanceof SnapshotRequest && record.responseBytes() > 0;
    if (!denied && !copied && !mayHaveChanged(record)) {
      return;
    }
    MessageLite request = record.request();
    String user =
        request instanceof AuthenticateRequest login ? login.getName() : record.call().user();
    AuditLine line =
        new AuditLine(clock.instant(), member)
            .text("user", user)
            .text("address", record.call().address())
            .text("method", "/" + record.call().method())
            .request(request, record.result());
    if (copied) {
      line.number("response_size", record.responseBytes());
    }
    if (error == null || isApplied(record.result())) {
      line.text("result", "ok");
    } else {
      boolean certain = !copied && (record.hasRetryableError() || isCertain(error));
      line.text("result", denied ? "denied" : certain ? "failed" : "unknown");
    }
    if (error != null) {
      line.text("error", error.text());
    }
    // Anybody can cause denials, and must not push the changes out of the queue with them.
    writer.add(line.toBytes(), denied);
  }

  /// Logs a request for a copy of the store on the peer port.
  ///
  /// @param bytes the size of the copy; empty if the request was denied
  public void peerRequest(String address, String path, OptionalLong bytes) {
    AuditLine line =
        new AuditLine(clock.instant(), member)
            .text("user", "")
            .text("address", address)
            .text("method", path);
    bytes.ifPresent(size -> line.number("response_size", size));
    writer.add(line.text("result", bytes.isEmpty() ? "denied" : "ok").toBytes(), bytes.isEmpty());
  }

  /// The reason of a refused watcher ends with the text of the error.
  private static boolean isDenial(EtcdException error) {
    return DENIALS.stream().anyMatch(denial -> error.text().endsWith(denial.text()));
  }

  private static boolean mayHaveChanged(RequestRecord record) {
    String method = record.call().method();
    MessageLite request = record.request();
    if (STORE_CHANGES.contains(method)) {
      return record.wasProposed()
          && !(record.result() instanceof ApplyResult.Executed done && !writes(done.result()));
    }
    return request != null && ADMIN_CHANGES.contains(method) && !onlyAsks(request);
  }

  private static boolean writes(OpResult result) {
    return result instanceof OpResult.Nested txn
        ? txn.responses().stream().anyMatch(AuditLog::writes)
        : !(result instanceof OpResult.Range);
  }

  private static boolean onlyAsks(@Nullable MessageLite request) {
    return (request instanceof AlarmRequest alarm
            && alarm.getAction() == AlarmRequest.AlarmAction.GET)
        || (request instanceof DowngradeRequest downgrade
            && downgrade.getAction() == DowngradeRequest.DowngradeAction.VALIDATE);
  }

  private static boolean isApplied(@Nullable ApplyResult result) {
    return result != null && refusal(result) == null;
  }

  private static @Nullable EtcdException refusal(ApplyResult result) {
    return switch (result) {
      case ApplyResult.Refused refused -> refused.error();
      case ApplyResult.Compacted compacted -> compacted.refusal();
      default -> null;
    };
  }

  /// Whether a request that ended with `error` has certainly changed nothing.
  private static boolean isCertain(EtcdException error) {
    return switch (error.code()) {
      case CANCELED, DEADLINE_EXCEEDED, UNAVAILABLE, INTERNAL, UNKNOWN -> false;
      default -> true;
    };
  }

  /// Logs a change that this member proposed by itself: an expired lease, an automatic compaction,
  /// an alarm, or a change from `--auth-file`. Runs on the apply loop.
  public void ownEntryApplied(AppliedEntry entry) {
    String method = methodOf(RequestNames.of(entry.requestField()));
    boolean changes = STORE_CHANGES.contains(method) || ADMIN_CHANGES.contains(method);
    if (!changes || !isApplied(entry.result())) {
      return;
    }
    MessageLite request = ProposedRequest.of(entry).request();
    if (!onlyAsks(request)) {
      AuditLine line =
          new AuditLine(clock.instant(), member)
              .text("user", "")
              .text("address", "member")
              .text("method", "/" + method)
              .request(request, entry.result())
              .text("result", "ok");
      writer.add(line.toBytes(), false);
    }
  }

  /// Returns the method by which a client would make the same change, or an empty name.
  private static String methodOf(String entryName) {
    return switch (entryName) {
      case "LeaseRevoke" -> "etcdserverpb.Lease/LeaseRevoke";
      case "Compaction" -> "etcdserverpb.KV/Compact";
      case "Alarm" -> "etcdserverpb.Maintenance/Alarm";
      case "AuthEnable", "AuthDisable" -> "etcdserverpb.Auth/" + entryName;
      default ->
          entryName.startsWith("Auth")
              ? "etcdserverpb.Auth/" + entryName.substring("Auth".length())
              : "";
    };
  }

  /// The number of lines that were written.
  public long written() {
    return writer.written();
  }

  /// The number of lines that were lost, because the file was too slow or failed.
  public long dropped() {
    return writer.dropped();
  }

  /// Waits at most a second for the last lines.
  @Override
  public void close() {
    writer.close();
  }
}
