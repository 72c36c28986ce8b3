package dev.etcdj.simulation.world;

import dev.etcdj.core.pipeline.Pipeline;
import dev.etcdj.core.pipeline.StreamLifecycle;
import dev.etcdj.core.pipeline.StreamOperation;
import dev.etcdj.core.pipeline.StreamTransport;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.simulation.check.Broken;
import java.util.ArrayList;
import java.util.List;

/// A member's endless streams, such as watches and keep-alives, opened through its own `Pipeline`
/// by clients that send nothing. However the member ends one, the code must be UNAVAILABLE: a Go
/// client takes CANCELLED for its own doing and never comes back.
final class IdleStreams {
  private static final String CHECK = "a member ends its streams UNAVAILABLE";

  private final Member member;
  private final Pipeline pipeline;
  private final OpenCallCount calls;
  private final List<IdleCall> open = new ArrayList<>();

  IdleStreams(Member member) {
    this.member = member;
    this.calls = member.calls();
    this.pipeline = member.services().pipeline();
    for (var operation : member.services().operations().all()) {
      if (operation instanceof StreamOperation<?> stream && !stream.takesOneRequest()) {
        for (boolean requiresLeader : new boolean[] {false, true}) {
          new IdleCall(stream, requiresLeader).begin();
        }
      }
    }
  }

  /// The member ends in order.
  void drain() {
    pipeline.drain();
    Broken.unless(open.isEmpty(), CHECK, () -> open.size() + " stay open");
  }

  private final class IdleCall implements StreamTransport {
    private final StreamLifecycle<?> call;

    IdleCall(StreamOperation<?> stream, boolean requiresLeader) {
      call = new StreamLifecycle<>(pipeline, stream, new Origin(member, requiresLeader), this);
    }

    void begin() {
      open.add(this);
      calls.opened();
      if (call.admit()) {
        call.onOpen();
      }
    }

    @Override
    public void sendStatus(EtcdException error) {
      Broken.unless(error != null, CHECK, () -> "not OK");
      Broken.unless(error.code() == RpcError.Code.UNAVAILABLE, CHECK, () -> "not " + error.code());
      open.remove(this);
      member.world().stats().endedStreams++;
      calls.close(call);
    }

    @Override
    public void request(int count) {}

    @Override
    public boolean isReady() {
      return false;
    }

    @Override
    public void send(WireMessage message) {}
  }
}
