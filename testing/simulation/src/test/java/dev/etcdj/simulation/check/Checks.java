package dev.etcdj.simulation.check;

import dev.etcdj.mvcc.StoreEvent;
import dev.etcdj.raft.message.Message;
import dev.etcdj.simulation.world.Member;
import dev.etcdj.simulation.world.World;
import java.util.List;

/// All checks that look inside, and when they look.
public final class Checks {
  private final World world;
  private final Elections elections;
  private final Durability durability;
  private final Truth truth;
  private final Leases leases;
  private final StaleReads staleReads;
  private final WalReads walReads;

  /// @param members at the beginning
  /// @param places members that there ever are
  public Checks(World world, int members, int places) {
    this.world = world;
    this.elections = new Elections(world, places);
    this.durability = new Durability(world, members, places);
    this.leases = new Leases(world);
    this.staleReads = new StaleReads(world);
    this.truth = new Truth(world, places, leases);
    this.walReads = new WalReads(truth, world.stats());
  }

  public Truth truth() {
    return truth;
  }

  public Leases leases() {
    return leases;
  }

  /// A member has opened what its disk holds and does not run yet.
  public void started(Member member) {
    durability.started(member);
    truth.started(member);
    walReads.started(member);
    elections.started(member);
  }

  /// A member has ended.
  public void ended(Member member) {
    durability.ended(member);
    staleReads.ended(member);
  }

  /// Whether what is on a member's disk is checked; if not, it is taken to hold everything.
  public void auditDisk(Member member, boolean audited) {
    durability.auditDisk(member, audited);
  }

  /// A member has lost what it attested so far, and not by a fault of the product.
  public void forgot(Member member) {
    durability.forgot(member);
    elections.forgot(member);
  }

  /// A member has got a message, or was asked for a transfer: a leader may then stay for longer.
  public void quorumCheckPutOff(Member member) {
    elections.quorumCheckPutOff(member);
  }

  /// A member hands a message to the network.
  public void sent(Member member, Message message) {
    elections.sent(member, message);
    durability.sent(member, message);
    walReads.sent(member, message);
  }

  /// A member has made a step.
  public void stepped(Member member, String agent, boolean worked) {
    world.stats().steps++;
    switch (agent) {
      case "raft-loop" -> {
        elections.stepped(member);
        staleReads.stepped(member);
        durability.stepped(member, elections.committed());
      }
      case "apply-loop" -> truth.applied(member);
      case "wal-read" -> {
        if (worked) {
          walReads.read(member);
        }
      }
      default -> {}
    }
  }

  /// A member's store has a new revision.
  public void committed(Member member, long revision, List<StoreEvent> events) {
    truth.committed(member, revision, events);
  }
}
