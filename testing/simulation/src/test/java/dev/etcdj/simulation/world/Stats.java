package dev.etcdj.simulation.world;

/// Counts of what happened in a run. A simulation in which they stay at zero shows nothing.
public final class Stats {
  public long steps;
  public long crashes;
  public long stops;
  public long handOvers;
  public long pauses;
  public long cuts;
  public long fullStores;
  public long fullLeaders;
  public long replacements;
  public long snapshots;
  public long installs;
  public long elections;
  public long applied;
  public long acknowledged;
  public long unknown;
  public long refused;
  public long watchEvents;
  public long replayedWatches;
  public long compactions;
  public long expiries;
  public long renewals;
  public long audits;
  public long undecided;
  public long oneWayCuts;
  public long transfers;
  public long clockJumps;
  public long cutInstalls;
  public long flippedBits;
  public long lyingDisks;
  public long olderCopies;
  public long refetches;
  public long endedStreams;
  public long removalsFirst;
  public long conversions;
  public long compressedStarts;
  public long leaseReads;
  public long followerReads;
  public long replicas;
  public long walReads;
  public long readsAfterRelease;
  public long failedReads;
  public long backlogStarts;

  /// Adds the counts of another run.
  public synchronized void add(Stats other) {
    steps += other.steps;
    crashes += other.crashes;
    stops += other.stops;
    handOvers += other.handOvers;
    pauses += other.pauses;
    cuts += other.cuts;
    fullStores += other.fullStores;
    fullLeaders += other.fullLeaders;
    replacements += other.replacements;
    snapshots += other.snapshots;
    installs += other.installs;
    elections += other.elections;
    applied += other.applied;
    acknowledged += other.acknowledged;
    unknown += other.unknown;
    refused += other.refused;
    watchEvents += other.watchEvents;
    replayedWatches += other.replayedWatches;
    compactions += other.compactions;
    expiries += other.expiries;
    renewals += other.renewals;
    audits += other.audits;
    undecided += other.undecided;
    oneWayCuts += other.oneWayCuts;
    transfers += other.transfers;
    clockJumps += other.clockJumps;
    cutInstalls += other.cutInstalls;
    flippedBits += other.flippedBits;
    lyingDisks += other.lyingDisks;
    olderCopies += other.olderCopies;
    refetches += other.refetches;
    endedStreams += other.endedStreams;
    removalsFirst += other.removalsFirst;
    conversions += other.conversions;
    compressedStarts += other.compressedStarts;
    leaseReads += other.leaseReads;
    followerReads += other.followerReads;
    replicas += other.replicas;
    walReads += other.walReads;
    readsAfterRelease += other.readsAfterRelease;
    failedReads += other.failedReads;
    backlogStarts += other.backlogStarts;
  }

  @Override
  public String toString() {
    return ("steps %d, crashes %d, stops by disk faults %d, leaders that handed over before"
            + " they ended %d, pauses %d, cuts %d, full stores %d, of"
            + " leaders that others relieved %d, members replaced %d, snapshots sent %d and"
            + " installed %d, terms %d, entries applied %d, requests answered %d, unknown %d,"
            + " refused %d, watch events %d, watches resumed %d, compactions %d, leases expired %d"
            + " and renewed %d, disk audits %d, histories undecided %d,"
            + " one-way cuts %d, transfers %d, clock jumps %d, installs cut %d, bits flipped %d,"
            + " disks that lied %d, starts from older data %d, refetches %d, streams ended %d,"
            + " members removed before another was added %d, stores converted %d,"
            + " starts with compressed values %d, reads by lease %d and by a follower's request %d,"
            + " replicas %d, reads of the WAL %d, after a release %d, failed %d,"
            + " starts that left unapplied entries in it %d")
        .formatted(
            steps,
            crashes,
            stops,
            handOvers,
            pauses,
            cuts,
            fullStores,
            fullLeaders,
            replacements,
            snapshots,
            installs,
            elections,
            applied,
            acknowledged,
            unknown,
            refused,
            watchEvents,
            replayedWatches,
            compactions,
            expiries,
            renewals,
            audits,
            undecided,
            oneWayCuts,
            transfers,
            clockJumps,
            cutInstalls,
            flippedBits,
            lyingDisks,
            olderCopies,
            refetches,
            endedStreams,
            removalsFirst,
            conversions,
            compressedStarts,
            leaseReads,
            followerReads,
            replicas,
            walReads,
            readsAfterRelease,
            failedReads,
            backlogStarts);
  }
}
