package dev.etcdj.simulation.world;

import dev.etcdj.proto.status.EtcdException;
import java.util.List;
import java.util.SplittableRandom;

/// Adds the scenario's replicas, one after the other, for as long as the faults go on. It asks any
/// member, so a second replica is often added beyond that member's `--max-learners`.
record Replicas(World world, SplittableRandom random) {
  private static final long PAUSE_NANOS = 100_000_000L;

  void begin() {
    if (world.scenario().replicas() > 0) {
      world.time().after(PAUSE_NANOS, this::addNext);
    }
  }

  private void addNext() {
    int number = world.memberCount() + 1;
    if (!world.faultsAllowed() || number > world.scenario().places()) {
      return;
    }
    Member asked = world.anyMember(random);
    if (asked.isServing() && !asked.isPaused()) {
      add(asked, number);
    }
    begin();
  }

  private void add(Member asked, int number) {
    var membership = asked.machine().membership();
    List<String> urls = List.of(Configs.peerUrl(number));
    var known =
        membership.members().stream().filter(one -> one.peerUrls().equals(urls)).findFirst();
    if (known.isPresent()) {
      world.stats().replicas++;
      world.join(number, known.get().id(), membership);
      return;
    }
    try {
      var _ = Replacement.changes(asked, false).add(urls, true, _ -> {});
    } catch (EtcdException notNow) {
      world.trace().note("change-refused", asked.number(), notNow.text().hashCode(), 0);
    }
  }
}
