package dev.etcdj.server.member;

import dev.etcdj.core.login.Credentials;
import dev.etcdj.core.node.NodeServices;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.core.service.auth.TokenAuthenticator;
import dev.etcdj.server.admission.Window;
import dev.etcdj.server.admission.memory.MemoryBudget;
import dev.etcdj.server.admission.policy.BigReads;
import dev.etcdj.server.admission.policy.OverloadControl;
import dev.etcdj.server.admission.quota.PrefixQuotas;
import dev.etcdj.server.api.login.Logins;
import dev.etcdj.server.api.service.maintenance.StatusReporter;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.member.assembly.MemberCore;
import dev.etcdj.server.observability.metrics.Metrics;
import dev.etcdj.server.transport.peer.HttpPeerTransport;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Builds the pipeline with the services of `core`, and what it calls for each request: overload
/// control, quotas, authentication and the observers.
final class PipelineWiring {
  final UsageWiring usage;
  final RequestObservers observers;
  final OverloadControl overload;
  final NodeServices services;
  final StatusReporter status;

  PipelineWiring(MemberContext context, NodeWiring parts, Metrics metrics) {
    MemberCore core = parts.core;
    StateMachine machine = core.machine();
    Credentials credentials = credentials(context, machine);
    this.usage = new UsageWiring(context, machine.state(), metrics);
    this.observers = new RequestObservers(context, machine, parts.events, metrics.server());
    this.overload = overloadControl(context, core, usage.quotasToEnforce());
    sizeWindowByRoundTrip(core, parts.transport, context.memory().maxWindowBytes());
    NodeServices.Parts node = core.node().serviceParts();
    TokenAuthenticator authenticator =
        new TokenAuthenticator(
            machine.state(), machine.applier(), machine.reads(), credentials.tokens());
    WatchClock watchClock = new WatchClock(metrics.storage(), context.nanoClock());
    this.services =
        new NodeServices(
            node,
            new NodeServices.Options(overload, credentials, authenticator, observers, watchClock));
    this.status = new StatusReporter(node, services.headers(), core.health());
  }

  private static Credentials credentials(MemberContext context, StateMachine machine) {
    return Logins.credentials(
        context.tokens(),
        context.config().auth().bcryptCost(),
        machine.state().auth(),
        machine.timers(),
        new Logins.Dependencies(
            context.nanoClock(),
            InstantSource.system(),
            new SecureRandom()::nextBytes,
            context.slowWork().passwords()));
  }

  private static OverloadControl overloadControl(
      MemberContext context, MemberCore core, @Nullable PrefixQuotas quotas) {
    MemoryBudget memory = context.memory();
    Path folder = DataDir.of(context.config().storage()).snap();
    return core.overloadControl(
        quotas,
        new BigReads.Limits(memory.openCalls() / 2, memory.maxResponseBytes(), folder),
        memory.cachedStoreBytes(),
        context.slowWork().bigReads());
  }

  private static void sizeWindowByRoundTrip(
      MemberCore core, HttpPeerTransport transport, long maxBytes) {
    Window window = core.admission().window();
    Runnable resize =
        () -> window.setRoundTrip(transport.roundTripNanos(core.raft().view().leader()), maxBytes);
    var _ = core.machine().timers().every(TimeUnit.SECONDS.toNanos(1), resize);
  }
}
