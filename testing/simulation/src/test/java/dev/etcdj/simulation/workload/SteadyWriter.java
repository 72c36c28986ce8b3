package dev.etcdj.simulation.workload;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.simulation.world.Member;
import dev.etcdj.simulation.world.World;
import java.util.SplittableRandom;

/// A client that adds up to five keys a second, one at a time, whatever the responses are. A disk
/// shows its faults only while there is something to write.
public final class SteadyWriter extends Client {
  private static final ByteString VALUE = ByteString.copyFromUtf8("v".repeat(400));

  private int keys;
  private long refused;
  private boolean stopped;

  public SteadyWriter(World world, SplittableRandom random) {
    super(world, random, 0);
  }

  /// Begins to write.
  public void start() {
    begin();
  }

  /// Sends no more puts.
  public void stop() {
    stopped = true;
  }

  /// How many puts ended with an error.
  public long refused() {
    return refused;
  }

  @Override
  void begin() {
    within(400 * MILLI, this::put);
  }

  private void put() {
    if (stopped) {
      return;
    }
    Member member = world.anyMember(random);
    ByteString key = ByteString.copyFromUtf8("steady-" + ++keys);
    PutRequest request = PutRequest.newBuilder().setKey(key).setValue(VALUE).build();
    Call.<Boolean>make(
        world,
        member,
        5_000 * MILLI,
        false,
        (at, answer) ->
            PipelinePut.send(
                world, at, request, MILLI, _ -> answer.accept(false), _ -> answer.accept(true)),
        failed -> {
          refused += Boolean.TRUE.equals(failed) ? 1 : 0;
          begin();
        });
  }
}
