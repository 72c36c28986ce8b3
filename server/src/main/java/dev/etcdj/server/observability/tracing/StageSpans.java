package dev.etcdj.server.observability.tracing;

import dev.etcdj.core.pipeline.UnaryLifecycle;
import dev.etcdj.core.statemachine.apply.AppliedEntry;
import dev.etcdj.core.statemachine.apply.ApplyListener;
import dev.etcdj.core.statemachine.apply.EntryTimes;
import dev.etcdj.core.statemachine.apply.LocalProposals;
import dev.etcdj.server.api.grpc.ContextCall;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import java.util.concurrent.TimeUnit;

/// Adds a span for each stage of a write to that of its call: `queue`, `fsync`, `quorum` and
/// `apply`, as the metrics have them.
record StageSpans(Tracer tracer, SpanClock clock, ApplyListener next) implements ApplyListener {
  @Override
  public long nanos() {
    return next.nanos();
  }

  @Override
  public void applied(AppliedEntry entry, long nanos) {
    next.applied(entry, nanos);
  }

  @Override
  public void localProposalApplied(
      AppliedEntry entry, LocalProposals.PendingProposal proposal, EntryTimes times, long applied) {
    next.localProposalApplied(entry, proposal, times, applied);
    if (times.appended() == 0
        || !(proposal.callback() instanceof UnaryLifecycle<?> unary
            && unary.transport() instanceof ContextCall call)) {
      return;
    }
    Span whole = CallSpan.of(call.context());
    if (whole == null || !whole.getSpanContext().isSampled()) {
      return;
    }
    Context parent = Context.root().with(whole);
    // The loop's turn may have begun before the request came that it took along.
    long appended = Math.max(times.appended(), proposal.proposedNanos());
    long epochMinusNanos = clock.now() - clock.nanoTime();
    stage(parent, "queue", proposal.proposedNanos(), appended, epochMinusNanos);
    stage(parent, "fsync", appended, times.durable(), epochMinusNanos);
    stage(parent, "quorum", times.durable(), times.committed(), epochMinusNanos);
    stage(parent, "apply", times.committed(), applied, epochMinusNanos);
  }

  private void stage(Context parent, String name, long from, long to, long epochMinusNanos) {
    tracer
        .spanBuilder(name)
        .setParent(parent)
        .setStartTimestamp(epochMinusNanos + from, TimeUnit.NANOSECONDS)
        .startSpan()
        .end(epochMinusNanos + to, TimeUnit.NANOSECONDS);
  }
}
