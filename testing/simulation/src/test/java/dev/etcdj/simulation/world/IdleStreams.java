package dev.etcdj.simulation.world;

import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.login.Credentials;
import dev.etcdj.server.replica.Replica;
import dev.etcdj.server.service.Call;
import dev.etcdj.server.service.CallExecutor;
import dev.etcdj.server.service.Caller;
import dev.etcdj.server.service.Pipeline;
import dev.etcdj.server.service.ServiceContext;
import dev.etcdj.server.service.StatusReporter;
import dev.etcdj.server.service.StreamCall;
import dev.etcdj.server.service.StreamOperation;
import dev.etcdj.server.service.WatchTimes;
import dev.etcdj.server.wire.WireMessage;
import dev.etcdj.simulation.check.Broken;
import java.util.ArrayList;
import java.util.List;

/// A member's endless streams, such as watches and keep-alives, opened through its own `Pipeline`
/// by clients that send nothing. However the member ends one, the code must be UNAVAILABLE: a Go
/// client takes CANCELLED for its own doing and never comes back.
final class IdleStreams {
  private static final String CHECK = "a member ends its streams UNAVAILABLE";

  private final World world;
  private final Pipeline pipeline;
  private final List<IdleCall> open = new ArrayList<>();

  IdleStreams(Member member) {
    this.world = member.world();
    ServiceContext context = context(member.replica());
    this.pipeline =
        new Pipeline(context, new StatusReporter(context), new Credentials(null, null), null);
    for (var operation : pipeline.operations().served()) {
      if (operation instanceof StreamOperation<?> stream && !stream.takesOneRequest()) {
        for (boolean requiresLeader : new boolean[] {false, true}) {
          IdleCall call = new IdleCall(requiresLeader);
          open.add(call);
          call.onClose(pipeline.open(stream, call)::onEnd);
        }
      }
    }
  }

  /// Leaves out what only requests need.
  private static ServiceContext context(Replica replica) {
    return new ServiceContext(
        new ServiceContext.Limits("", 0, 0, 0, Configs.ELECTION_MILLIS * 1_000_000L),
        new ServiceContext.State(
            replica.state(), replica.membership(), replica.applier(), replica.space(), null),
        new ServiceContext.Consensus(
            replica.raft(), replica.proposer(), replica.reads(), replica.ids(), null),
        replica.renewals(),
        replica.watches(),
        replica.timers(),
        null,
        null,
        null,
        null,
        WatchTimes.NONE);
  }

  /// The member ends in order.
  void drain() {
    pipeline.drain();
    Broken.unless(open.isEmpty(), CHECK, () -> open.size() + " stay open");
  }

  private final class IdleCall implements StreamCall, CallExecutor {
    private final boolean requiresLeader;
    private Runnable onClose;

    IdleCall(boolean requiresLeader) {
      this.requiresLeader = requiresLeader;
    }

    @Override
    public void fail(EtcdException why) {
      if (open.remove(this)) {
        Broken.unless(why.code() == RpcError.Code.UNAVAILABLE, CHECK, () -> "not " + why.code());
        world.stats().endedStreams++;
        onClose.run();
      }
    }

    @Override
    public void failed(EtcdException why) {
      fail(why);
    }

    @Override
    public void complete() {
      throw new Broken(CHECK, "not OK");
    }

    @Override
    public boolean hasEnded() {
      return !open.contains(this);
    }

    @Override
    public void onClose(Runnable action) {
      onClose = Call.inTurn(onClose, action);
    }

    @Override
    public void request(int count) {}

    @Override
    public void open() {}

    @Override
    public boolean isReady() {
      return false;
    }

    @Override
    public void limitQueuedBytes(int bytes) {}

    @Override
    public void send(WireMessage message) {}

    @Override
    public boolean sendNext(MessageSource source) {
      return false;
    }

    @Override
    public Caller caller() {
      return Caller.ANONYMOUS;
    }

    @Override
    public boolean requiresLeader() {
      return requiresLeader;
    }

    @Override
    public byte[] clientApiVersion() {
      return null;
    }

    @Override
    public Object connection() {
      return this;
    }

    @Override
    public CallExecutor loop() {
      return this;
    }

    @Override
    public void execute(Runnable task) {
      task.run();
    }

    @Override
    public void enqueue(Runnable task) {
      world.time().after(0, task);
    }

    @Override
    public void enqueueBackground(Runnable task) {
      enqueue(task);
    }
  }
}
