package dev.etcdj.simulation.workload;

import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.simulation.world.World;
import java.util.SplittableRandom;

/// A client that takes a lease and dies.
public final class AbandonedLease extends Client {
  private final long ttlSeconds;
  private long id;
  private boolean asking;
  private boolean granted;

  public AbandonedLease(World world, SplittableRandom random, long ttlSeconds) {
    super(world, random, 0);
    this.ttlSeconds = ttlSeconds;
  }

  /// Asks for the lease unless a request is under way or has succeeded.
  ///
  /// @return whether the lease was granted
  public boolean grant() {
    if (!granted && !asking) {
      begin();
    }
    return granted;
  }

  @Override
  void begin() {
    asking = true;
    long asked = world.time().now();
    propose(
        world,
        world.anyMember(random),
        4_000 * MILLI,
        false,
        InternalRaftRequest.LEASE_GRANT_FIELD_NUMBER,
        LeaseGrantRequest.newBuilder().setID(++id).setTTL(ttlSeconds).build(),
        ApplyResult.Granted.class::isInstance,
        done -> {
          asking = false;
          granted = Boolean.TRUE.equals(done);
          if (granted) {
            world.checks().leases().promised(id, asked, ttlSeconds);
          }
        });
  }

  /// Whether a member has applied the lease's revoke.
  public boolean hasEnded() {
    return world.checks().leases().hasEnded(id);
  }
}
