package dev.etcdj.simulation.overload;

import static dev.etcdj.simulation.overload.ModelMember.MILLI;
import static dev.etcdj.simulation.overload.ModelMember.SECOND;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.admission.Flow;
import dev.etcdj.server.admission.Window;
import dev.etcdj.server.admission.memory.MemoryBudget;
import dev.etcdj.server.transport.call.RequestBudget;
import dev.etcdj.simulation.world.Timeline;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/// The clients that write under one prefix, each write on a random one of their connections.
final class Writers {
  private static final long RETRY_NANOS = 10 * MILLI;

  final String prefix;
  final int bytes;
  private final Timeline time;
  private final RandomGenerator random;
  private final List<ModelMember> cluster;
  private final List<Connection> connections = new ArrayList<>();
  private final int namespaces;

  /// When each write was applied.
  final List<Long> appliedNanos = new ArrayList<>();

  long maxLatencyNanos;
  int refused;

  /// The longest wait for the window.
  long maxWaitNanos;

  Writers(
      Timeline time,
      RandomGenerator random,
      List<ModelMember> cluster,
      String prefix,
      int namespaces,
      int bytes) {
    this.time = time;
    this.random = random;
    this.cluster = cluster;
    this.prefix = prefix;
    this.namespaces = namespaces;
    this.bytes = bytes;
    connections(3);
  }

  /// Sets the number of connections to each member.
  Writers connections(int count) {
    connections.clear();
    for (int i = 0; i < count; i++) {
      cluster.forEach(member -> connections.add(new Connection(member)));
    }
    return this;
  }

  /// Open loop: writes come at random times, whatever became of the earlier ones.
  Writers atRate(double perSecond) {
    time.after(
        (long) (random.nextExponential() * SECOND / perSecond),
        () -> {
          new Write(false).start();
          atRate(perSecond);
        });
    return this;
  }

  /// Closed loop: each client writes again as soon as it has its response.
  Writers flood(int clients) {
    for (int i = 0; i < clients; i++) {
      time.after(random.nextLong(RETRY_NANOS), () -> new Write(true).start());
    }
    return this;
  }

  private final class Write implements Window.Write {
    private final Connection connection = connections.get(random.nextInt(connections.size()));
    private final ModelMember member = connection.member;
    private final ByteString key =
        ByteString.copyFromUtf8(prefix + "ns" + random.nextInt(namespaces) + "/name");
    private final long startNanos = time.now();
    private final boolean repeats;
    private long enteredNanos;
    private Window.Ticket ticket;

    Write(boolean repeats) {
      this.repeats = repeats;
    }

    void start() {
      connection.request(bytes, this::enter);
    }

    private void enter() {
      enteredNanos = time.now();
      ticket = member.admission.window().enter(bytes, this);
      if (!ticket.isDelayed()) {
        granted();
      }
    }

    @Override
    public void granted() {
      maxWaitNanos = Math.max(maxWaitNanos, time.now() - enteredNanos);
      member.propose(key, bytes, revision -> connection.respond(() -> applied(revision)));
    }

    private void applied(long revision) {
      ticket.leave(revision);
      appliedNanos.add(time.now());
      maxLatencyNanos = Math.max(maxLatencyNanos, time.now() - startNanos);
      repeatAfter(MILLI / 5);
    }

    @Override
    public void failed(EtcdException why) {
      refused++;
      repeatAfter(10 * RETRY_NANOS);
    }

    private void repeatAfter(long nanos) {
      if (repeats) {
        time.after(nanos, () -> new Write(true).start());
      }
    }

    @Override
    public Flow flow() {
      return Flow.of("", key);
    }

    @Override
    public ByteString key() {
      return key;
    }

    @Override
    public long waitingBytes() {
      return MemoryBudget.CALL_BYTES + Math.min(bytes, RequestBudget.WINDOW_BYTES);
    }

    @Override
    public Object connection() {
      return connection;
    }

    @Override
    public String kind() {
      return "";
    }
  }
}
