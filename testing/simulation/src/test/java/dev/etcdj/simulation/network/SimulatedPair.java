package dev.etcdj.simulation.network;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.raft.message.Message;
import dev.etcdj.simulation.world.Timeline;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/// Two members on a [Link].
final class SimulatedPair implements PeerPair {
  private static final long MILLI = 1_000_000;

  private final Timeline time = new Timeline();
  private final Receiver receiver;
  private final Link link;
  private boolean streams;
  private boolean healed;

  SimulatedPair(long seed, Receiver receiver) {
    this.receiver = receiver;
    SplittableRandom random = new SplittableRandom(seed);
    this.link =
        new Link(time, random) {
          @Override
          protected boolean passes() {
            return healed || random.nextInt(10) > 0;
          }

          @Override
          protected boolean passesBack() {
            return passes();
          }

          @Override
          protected boolean breaks() {
            return !healed && random.nextInt(4) == 0;
          }

          @Override
          protected long delayNanos() {
            return random.nextLong(MILLI);
          }

          @Override
          protected boolean hasStreams() {
            return streams;
          }
        };
  }

  @Override
  public void send(Message message) {
    link.send(message, () -> receiver.received(message), () -> {});
  }

  @Override
  public void sendSnapshot(Message.InstallSnapshot message, Consumer<Boolean> report) {
    link.sendSnapshot(
        () -> {
          receiver.received(message);
          return true;
        },
        report);
  }

  @Override
  public PeerCalls calls() {
    return new Link.Calls(_ -> new Link.Target(link, _ -> receiver::serve), () -> true);
  }

  @Override
  public List<String> receiverUrls() {
    return List.of("http://receiver");
  }

  @Override
  public void openStreams() {
    streams = true;
  }

  @Override
  public void heal() {
    healed = true;
  }

  @Override
  public void pause() {
    long end = time.now() + MILLI;
    time.after(MILLI, () -> {});
    while (time.now() < end) {
      time.step();
    }
  }

  @Override
  public void close() {}
}
