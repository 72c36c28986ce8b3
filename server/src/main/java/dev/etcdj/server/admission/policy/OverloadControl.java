package dev.etcdj.server.admission.policy;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.OverloadPolicy;
import dev.etcdj.core.pipeline.StreamLifecycle;
import dev.etcdj.core.pipeline.StreamPermit;
import dev.etcdj.core.pipeline.UnaryLifecycle;
import dev.etcdj.core.pipeline.UnaryPermit;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.admission.Account;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.RequestClass;
import dev.etcdj.server.admission.ServingState;
import dev.etcdj.server.admission.quota.PrefixQuotas;
import org.jspecify.annotations.Nullable;

/// The server's [OverloadPolicy]. It gives each call a permit that draws on the shared limiters of
/// [Admission]. Thread-safe.
public final class OverloadControl implements OverloadPolicy {
  final Admission admission;
  final ClientShedding shedding;
  final WriteSizes writeSizes;
  final QuotaCheck quotas;
  final ReadScheduler reads;
  final BackgroundTurns turns = new BackgroundTurns();
  private final ReplicatedState state;
  private final long maxRequestBytes;

  /// @param prefixQuotas null without a quota file
  public OverloadControl(
      Admission admission,
      ReplicatedState state,
      ServingState serving,
      @Nullable PrefixQuotas prefixQuotas,
      ReadScheduler reads,
      long maxRequestBytes) {
    this.admission = admission;
    this.shedding = new ClientShedding(serving);
    this.writeSizes = new WriteSizes(state, admission);
    this.quotas = new QuotaCheck(state, prefixQuotas);
    this.reads = reads;
    this.state = state;
    this.maxRequestBytes = maxRequestBytes;
  }

  @Override
  public UnaryPermit acquire(UnaryLifecycle<?> call) {
    return new UnaryAdmission<>(this, call, RequestClass.of(call.method()), false);
  }

  @Override
  public StreamPermit acquire(StreamLifecycle<?> call) {
    return new StreamAdmission(this, call, RequestClass.of(call.method()), false);
  }

  /// Admits a call that an admitted call makes, such as the transaction of a lock. It is never
  /// refused here.
  public UnaryPermit acquireNested(UnaryLifecycle<?> call, RequestClass requestClass) {
    return new UnaryAdmission<>(this, call, requestClass, true);
  }

  /// As above, for the watch of a lock or an election.
  public StreamPermit acquireNested(StreamLifecycle<?> call) {
    return new StreamAdmission(this, call, RequestClass.WATCH, true);
  }

  @Override
  public EtcdException onError(EtcdException error) {
    return admission.record(error);
  }

  /// Ends the open calls that the member sheds and that their clients can resume elsewhere. Any
  /// thread.
  public void endShedCalls() {
    admission.forEachCall(Account.Owner::endIfMemberSheds);
  }

  public Admission admission() {
    return admission;
  }

  /// See [ResponseCost].
  long responseCost(MessageLite request, boolean readsStore) {
    return new ResponseCost(state.kv(), maxRequestBytes, readsStore).of(request);
  }
}
