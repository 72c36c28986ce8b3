package dev.etcdj.server.api.pipeline;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.propose.Proposal;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.admission.Flow;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A call that keeps what it is given to send. Its loop is the thread that calls.
public final class RecordingCall<Q extends MessageLite> implements UnaryCall<Q> {
  static final CallExecutor HERE =
      new CallExecutor() {
        @Override
        public void execute(Runnable task) {
          task.run();
        }

        @Override
        public void enqueue(Runnable task) {
          task.run();
        }

        @Override
        public void enqueueBackground(Runnable task) {
          task.run();
        }
      };

  private final Object connection;
  private final Q request;
  final List<WireMessage> sent;
  public final List<String> errors = new ArrayList<>();

  /// What woke the call: what it waited for, or the result of its proposal.
  final List<Object> woken = new ArrayList<>();

  public Caller caller = Caller.ANONYMOUS;
  Flow flow = Flow.NONE;
  boolean requiresLeader;
  boolean canPace;
  byte @Nullable [] apiVersion;
  private boolean ended;
  private final List<Runnable> onClose = new ArrayList<>();

  public RecordingCall(Object connection, Q request, List<WireMessage> sent) {
    this.connection = connection;
    this.request = request;
    this.sent = sent;
  }

  /// The caller goes away, or has received everything.
  public void end() {
    ended = true;
    List<Runnable> actions = List.copyOf(onClose);
    onClose.clear();
    actions.forEach(Runnable::run);
  }

  @Override
  public Q request() {
    return request;
  }

  @Override
  public Flow flow() {
    return flow;
  }

  @Override
  public byte[] requestBytes() {
    return request.toByteArray();
  }

  @Override
  public Caller caller() {
    return caller;
  }

  @Override
  public boolean requiresLeader() {
    return requiresLeader;
  }

  @Override
  public byte @Nullable [] clientApiVersion() {
    return apiVersion;
  }

  @Override
  public boolean hasEnded() {
    return ended;
  }

  @Override
  public void disconnect() {
    errors.add("disconnected");
    end();
  }

  @Override
  public Object connection() {
    return connection;
  }

  @Override
  public CallExecutor loop() {
    return HERE;
  }

  @Override
  public void onClose(Runnable action) {
    onClose.add(action);
  }

  @Override
  public void waitsFor(Proposal proposal) {}

  @Override
  public void markApplied() {}

  @Override
  public void reply(WireMessage message) {
    sent.add(message);
  }

  @Override
  public boolean canPace() {
    return canPace;
  }

  @Override
  public void replyHere(WireMessage message, boolean paced) {
    sent.add(message);
  }

  @Override
  public void fail(EtcdException why) {
    errors.add(why.text());
  }

  @Override
  public void failed(EtcdException why) {
    fail(why);
  }

  @Override
  public void ready() {
    woken.add("ready");
  }

  @Override
  public void done(ApplyResult result) {
    woken.add(result);
  }
}
