package dev.etcdj.server.api.service.backup;

import dev.etcdj.core.pipeline.LearnerPolicy;
import dev.etcdj.core.pipeline.Operation;
import dev.etcdj.core.pipeline.UnaryCall;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.proto.etcdjpb.BackupRequest;
import dev.etcdj.proto.etcdjpb.BackupResponse;
import dev.etcdj.proto.etcdserverpb.ResponseHeader;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// `etcdjpb.Backup`. As in `Maintenance`, any user may read the status, and only root may act.
public final class BackupOperations {
  private final Supplier<ResponseHeader> header;
  private final @Nullable Control backup;

  /// A member's continuous backup. No method blocks. A future fails with a message for the
  /// operator.
  public interface Control {
    /// Returns the response without its header.
    BackupResponse status();

    CompletableFuture<Void> snapshot();

    CompletableFuture<Void> claim();
  }

  /// @param backup null without `--backup-url`
  public BackupOperations(Supplier<ResponseHeader> header, @Nullable Control backup) {
    this.header = header;
    this.backup = backup;
  }

  public List<Operation<?>> all() {
    return List.of(
        new Request("Status", Permission.ANY_USER, _ -> CompletableFuture.completedFuture(null)),
        new Request("Snapshot", Permission.ROOT, Control::snapshot),
        new Request("Claim", Permission.ROOT, Control::claim));
  }

  private final class Request extends UnaryOperation<BackupRequest> {
    private final Permission permission;
    private final Function<Control, CompletableFuture<Void>> work;

    Request(String method, Permission permission, Function<Control, CompletableFuture<Void>> work) {
      super("etcdjpb.Backup/" + method, BackupRequest.getDefaultInstance(), LearnerPolicy.SERVED);
      this.permission = permission;
      this.work = work;
    }

    @Override
    public Permission permission(BackupRequest request) {
      return permission;
    }

    @Override
    public Route route(BackupRequest request) {
      return Route.READ_SERIALIZABLE;
    }

    @Override
    protected void read(UnaryCall<BackupRequest> call) {
      Control control = backup;
      if (control == null) {
        throw refusal("this member has no continuous backup: start it with --backup-url");
      }
      var _ =
          work.apply(control)
              .whenComplete(
                  (_, failure) -> {
                    if (failure == null) {
                      call.loop().execute(() -> call.reply(response(control)));
                    } else {
                      call.failed(refusal(String.valueOf(failure.getMessage())));
                    }
                  });
    }

    private BackupResponse response(Control control) {
      return control.status().toBuilder().setHeader(header.get()).build();
    }
  }

  private static EtcdException refusal(String reason) {
    return new EtcdException(RpcError.Code.FAILED_PRECONDITION, "etcdserver: " + reason);
  }
}
