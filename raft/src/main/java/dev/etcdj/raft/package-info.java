/// The consensus state machine (Ongaro's thesis, with the extensions etcd made): messages and ticks
/// in, a `Ready` out. No disk, socket, thread, clock or randomness of its own.
///
/// Read in this order: `RaftConfig` and `RawNode` (what an owner sets and calls), `Ready`, `Raft`
/// (the step function, terms and roles), `Elections` (campaigns and votes), `FollowerLog` (how a
/// follower takes over its leader's log), `Leadership` (one term of a leader: proposals,
/// replication, transfer, configuration changes), `LeaderReads` (linearizable reads), `LeaderLease`
/// and `VotePromise` (lease reads), then the packages below: `log`, `quorum`, `confchange`,
/// `tracker`, `readindex`. `Outbox`, `ElectionTimer` and `VoteTally` are small parts.
///
/// Packages depend on each other in one direction: this one on all others; `readindex` on `tracker`
/// and `message`; `tracker` on `confchange`; `confchange` on `quorum` and `log`; `message` on
/// `log`; `log` and `quorum` on `check`.
///
/// | in                                | out                                                   |
/// |-----------------------------------|-------------------------------------------------------|
/// | ticks, proposals, reads           | messages for peers                                    |
/// | messages of peers                 | entries, hard state, snapshot to make durable         |
/// | answers of storage                | committed entries to apply, answers to reads          |
///
/// | thread    | owns                                | may block on |
/// |-----------|-------------------------------------|--------------|
/// | raft-loop | a `RawNode` and all that it reaches | nothing      |
///
/// Invariants, checked after every call when assertions are on: applied ≤ applying ≤ committed ≤
/// lastIndex; term and commit index never go back; one vote a term; nothing that attests durability
/// leaves before what it attests is durable; a leader's last entry is of its term. A broken one is
/// a `RaftInvariantViolation`, and the member must stop.
@NullMarked
package dev.etcdj.raft;

import org.jspecify.annotations.NullMarked;
