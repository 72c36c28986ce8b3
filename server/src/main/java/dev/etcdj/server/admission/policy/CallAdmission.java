package dev.etcdj.server.admission.policy;

import dev.etcdj.core.pipeline.CallLifecycle;
import dev.etcdj.core.pipeline.Permit;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.admission.Account;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.ConnectionCalls;
import dev.etcdj.server.admission.RequestClass;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// What the permits of unary and streaming calls share: the call's [Account], load shedding, and
/// the check for a client that has stopped reading.
@OwnedBy("event-loop")
abstract class CallAdmission<C extends CallLifecycle<?>> implements Permit, Account.Owner {
  /// The estimate for every call covers an ordinary token.
  private static final int MAX_UNCOUNTED_TOKEN_BYTES = 1 << 10;

  final OverloadControl control;
  final C call;
  final Account account;

  /// What [#endIfStalled] saw last, and since when; null while nothing waits for the client.
  private @Nullable Progress progress;

  private record Progress(long value, long sinceNanos) {}

  /// @param nested whether another call makes this one, which is then never refused
  /// @throws EtcdException if there is no memory for the call
  CallAdmission(OverloadControl control, C call, RequestClass requestClass, boolean nested) {
    this.control = control;
    this.call = call;
    // Only gRPC carries several calls on one connection.
    ConnectionCalls connection =
        call.connection() instanceof ConnectionCalls shared ? shared : new ConnectionCalls();
    Executor loop = call.loop()::enqueue;
    this.account =
        nested
            ? control.admission.acquireNested(requestClass, connection, loop, this)
            : control.admission.acquire(requestClass, connection, loop, this);
    int tokenBytes = call.tokenBytes();
    if (tokenBytes > MAX_UNCOUNTED_TOKEN_BYTES) {
      // A nested call counts the token too, because it may outlive the call that it is made for.
      if (nested) {
        account.add(tokenBytes);
      } else {
        account.addOrRefuse(tokenBytes);
      }
    }
  }

  @Override
  public final void checkServing() {
    if (control.shedding.refuses(call.operation())) {
      throw RpcError.MEMBER_CANNOT_SERVE.exception();
    }
  }

  /// Whether the transport holds memory until the client reads.
  abstract boolean awaitsClient();

  @Override
  public final void endIfStalled(long nowNanos) {
    if (!awaitsClient()) {
      progress = null;
    } else if (progress == null || progress.value() != call.sendProgress()) {
      progress = new Progress(call.sendProgress(), nowNanos);
    } else if (nowNanos - progress.sinceNanos() >= Admission.STALL_NANOS) {
      progress = null;
      call.disconnect();
    }
  }
}
