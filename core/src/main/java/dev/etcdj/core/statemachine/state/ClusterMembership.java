package dev.etcdj.core.statemachine.state;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.membership.PeerDirectory;
import dev.etcdj.core.membership.V2Store;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.proto.membershippb.ClusterMemberAttrSetRequest;
import dev.etcdj.proto.membershippb.ClusterVersionSetRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/// The members of the cluster, the IDs of removed members, and the cluster version. They are stored
/// in the buckets `members`, `members_removed` and `cluster`.
///
/// Only the apply loop changes them. Other threads get a consistent snapshot of all three with one
/// volatile read.
///
/// Invariant: no ID belongs to both a current member and a removed member.
public final class ClusterMembership implements Membership, StatePart {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterMembership.class);
  private static final byte[] CLUSTER_VERSION = utf8("clusterVersion");

  /// An immutable snapshot of the membership.
  ///
  /// @param list the values of `members`, cached because every linearizable read needs the list
  private record Records(
      NavigableMap<Long, Member> members,
      List<Member> list,
      Set<Long> removed,
      @Nullable String clusterVersion) {
    Records(
        NavigableMap<Long, Member> members, Set<Long> removed, @Nullable String clusterVersion) {
      this(members, List.copyOf(members.values()), removed, clusterVersion);
    }
  }

  private final long self;
  private final long clusterId;
  private final int fallbackMaxLearners;
  private final PeerDirectory directory;
  // Written by the apply loop, read by any thread.
  private volatile Records records;

  /// Whether this member is a learner. The value is cached from `records`, because every request
  /// checks it.
  private volatile boolean learner;

  // Whether this member was started with `--replica`. Set before any other thread runs.
  private boolean wantsReplica;

  /// Creates a membership that is empty until [#load] is called.
  ///
  /// @param fallbackMaxLearners the maximum number of learners, used for a configuration change
  ///     whose entry does not state a maximum. Such an entry comes from etcd or from an etcd-j
  ///     release before 0.5.0, where each member checks its own `--max-learners` (CLUS-72).
  /// @param directory is notified when a member is added, changes its URLs or is removed
  public ClusterMembership(
      long self, long clusterId, int fallbackMaxLearners, PeerDirectory directory) {
    this.self = self;
    this.clusterId = clusterId;
    this.fallbackMaxLearners = fallbackMaxLearners;
    this.directory = directory;
    this.records = new Records(new TreeMap<>(Long::compareUnsigned), Set.of(), null);
  }

  /// Makes this member act as a replica while it is not a voter. A replica is a learner that serves
  /// the client requests that an etcd learner refuses. This setting does not affect how entries are
  /// applied.
  public void serveAsReplica() {
    wantsReplica = true;
  }

  /// Loads the membership from `view`, and notifies the [PeerDirectory] of all current members and
  /// of those that are gone (RAFT-155).
  @Override
  public void load(ReadView view) {
    Records before = records;
    replace(read(view));
    for (long id : before.members.keySet()) {
      if (!records.members.containsKey(id)) {
        directory.memberRemoved(id);
      }
    }
    records.members.forEach((id, member) -> directory.memberAddedOrUpdated(id, member.peerUrls()));
  }

  /// Returns the members that are stored in `view`, in ascending order of ID.
  public static List<Member> members(ReadView view) {
    return read(view).list;
  }

  /// Returns the members, the removed IDs and the cluster version in the format of etcd's v2 store
  /// (see [V2Store]).
  public byte[] v2Store() {
    Records current = records;
    return V2Store.encode(current.list, current.removed, current.clusterVersion);
  }

  /// Whether `view` records that the member `id` was removed. A removal is permanent.
  public static boolean isRemoved(long id, ReadView view) {
    return view.get(Bucket.MEMBERS_REMOVED, utf8(MemberIds.hex(id))) != null;
  }

  /// Adds writes to `batch` that make `members` the membership of a new cluster. The writes delete
  /// all members and removed IDs that `view` contains, and store `members` and their Raft
  /// configuration.
  public static void replaceAll(ReadView view, Collection<Member> members, WriteBatch batch) {
    for (Bucket bucket : List.of(Bucket.MEMBERS, Bucket.MEMBERS_REMOVED)) {
      view.scan(
          bucket,
          new byte[0],
          null,
          (key, _) -> {
            batch.delete(bucket, key);
            return true;
          });
    }
    for (Member member : members) {
      batch.put(Bucket.MEMBERS, utf8(MemberIds.hex(member.id())), MemberJson.encode(member));
    }
    Meta.putConfState(batch, StoredJson.confState(confState(members)));
  }

  /// Returns the Raft configuration that consists of `members` (RAFT-126).
  public static ConfState confState(Collection<Member> members) {
    return new ConfState(
        members.stream().filter(m -> !m.learner()).map(Member::id).toList(),
        members.stream().filter(Member::learner).map(Member::id).toList(),
        List.of(),
        List.of(),
        false);
  }

  @Override
  public long self() {
    return self;
  }

  @Override
  public long clusterId() {
    return clusterId;
  }

  @Override
  public List<Member> members() {
    return records.list;
  }

  @Override
  public @Nullable Member member(long id) {
    return records.members.get(id);
  }

  @Override
  public boolean isLearner() {
    return learner;
  }

  /// Whether this member runs with `--replica` and is not a voter. A member that is missing from
  /// the member list counts as a non-voter, because a joining member replays older entries before
  /// it reaches the entry that added it.
  @Override
  public boolean isReplica() {
    return wantsReplica && (learner || member(self) == null);
  }

  @Override
  public boolean isRemoved(long id) {
    return records.removed.contains(id);
  }

  @Override
  public boolean hasRemovedAny() {
    return !records.removed.isEmpty();
  }

  @Override
  public @Nullable String clusterVersion() {
    return records.clusterVersion;
  }

  /// The result of applying a committed configuration change to the membership.
  ///
  /// @param effective the change that Raft must apply: the original change, or a no-op if the
  ///     change was refused (RAFT-125)
  /// @param refusal the error for the client; null if the change was made
  public record Applied(ConfChange effective, @Nullable EtcdException refusal) {}

  /// Validates a committed configuration change. If the change is allowed, updates the membership
  /// in memory and adds the writes to `batch`. Runs on the apply loop.
  public Applied apply(ConfChange change, WriteBatch batch) {
    ConfChange.Single single = change.changes().getFirst();
    MemberJson.Context context =
        change.context().isEmpty()
            ? new MemberJson.Context(
                new Member(single.nodeId(), "", List.of(), List.of(), false), false)
            : MemberJson.decodeContext(change.context().unsafeArray());
    RpcError refusal = refusal(single, context);
    if (refusal != null) {
      return new Applied(noOp(change), refusal.exception());
    }
    switch (single.kind()) {
      case ADD_NODE, ADD_LEARNER_NODE -> {
        Member known = records.members.get(single.nodeId());
        put(
            context.promote() && known != null
                ? new Member(known.id(), known.name(), known.peerUrls(), known.clientUrls(), false)
                : context.member(),
            batch);
        String id = MemberIds.hex(single.nodeId());
        if (context.promote()) {
          changeLogEvent().addKeyValue("promoted-member-id", id).log("promote member");
        } else {
          changeLogEvent()
              .addKeyValue("added-peer-id", id)
              .addKeyValue("added-peer-peer-urls", context.member().peerUrls())
              .addKeyValue("added-peer-is-learner", context.member().learner())
              .log("added member");
        }
      }
      case UPDATE_NODE -> {
        Member known = records.members.get(single.nodeId());
        if (known != null) {
          put(
              new Member(
                  known.id(),
                  known.name(),
                  context.member().peerUrls(),
                  known.clientUrls(),
                  known.learner()),
              batch);
          changeLogEvent()
              .addKeyValue("updated-remote-peer-id", MemberIds.hex(known.id()))
              .addKeyValue("updated-remote-peer-urls", context.member().peerUrls())
              .addKeyValue("updated-remote-peer-is-learner", known.learner())
              .log("updated member");
        }
      }
      case REMOVE_NODE -> {
        Member known = records.members.get(single.nodeId());
        remove(single.nodeId(), batch);
        changeLogEvent()
            .addKeyValue("removed-remote-peer-id", MemberIds.hex(single.nodeId()))
            .addKeyValue("removed-remote-peer-urls", known == null ? List.of() : known.peerUrls())
            .log("removed member");
      }
    }
    return new Applied(change, null);
  }

  private LoggingEventBuilder changeLogEvent() {
    return LOG.atInfo()
        .addKeyValue("cluster-id", MemberIds.hex(clusterId))
        .addKeyValue("local-member-id", MemberIds.hex(self));
  }

  /// Disconnects a member that `effective` has removed. Runs on the apply loop, after Raft has
  /// applied the change that [#apply] returned. The connection must stay open until then, because
  /// the messages that Raft has already produced tell the member that its removal is committed.
  void confChangeApplied(ConfChange effective) {
    for (ConfChange.Single single : effective.changes()) {
      if (single.kind() == ConfChange.Kind.REMOVE_NODE && single.nodeId() != 0) {
        directory.memberRemoved(single.nodeId());
      }
    }
  }

  /// Validates a configuration change against the current membership (CLUS-70). Returns the error,
  /// or null if the change is allowed.
  private @Nullable RpcError refusal(ConfChange.Single single, MemberJson.Context context) {
    long id = single.nodeId();
    if (records.removed.contains(id)) {
      return RpcError.MEMBER_NOT_FOUND;
    }
    Member known = records.members.get(id);
    return switch (single.kind()) {
      case ADD_NODE, ADD_LEARNER_NODE -> {
        if (context.promote()) {
          yield known == null
              ? RpcError.MEMBER_NOT_FOUND
              : known.learner() ? null : RpcError.MEMBER_NOT_LEARNER;
        }
        if (known != null) {
          yield RpcError.MEMBER_EXIST;
        }
        if (urlInUse(context.member().peerUrls(), id)) {
          yield RpcError.PEER_URL_EXIST;
        }
        int maxLearners = context.maxLearners().orElse(fallbackMaxLearners);
        yield context.member().learner() && learners() + 1 > maxLearners
            ? RpcError.TOO_MANY_LEARNERS
            : null;
      }
      // Check here that a voter remains. The check before the proposal is not enough, because the
      // removals of the last two voters may both be proposed before either is applied.
      case REMOVE_NODE ->
          known == null
              ? RpcError.MEMBER_NOT_FOUND
              : isLastVoter(known) ? RpcError.MEMBER_NOT_ENOUGH_STARTED : null;
      case UPDATE_NODE -> {
        if (known == null) {
          yield RpcError.MEMBER_NOT_FOUND;
        }
        yield urlInUse(context.member().peerUrls(), id) ? RpcError.PEER_URL_EXIST : null;
      }
    };
  }

  private boolean isLastVoter(Member member) {
    return !member.learner() && records.members.size() - learners() == 1;
  }

  private boolean urlInUse(List<String> urls, long except) {
    return records.members.values().stream()
        .filter(member -> member.id() != except)
        .anyMatch(member -> member.peerUrls().stream().anyMatch(urls::contains));
  }

  private long learners() {
    return records.members.values().stream().filter(Member::learner).count();
  }

  private static ConfChange noOp(ConfChange change) {
    return ConfChange.single(change.changes().getFirst().kind(), 0, change.id(), Bytes.EMPTY);
  }

  /// Sets the name and the client URLs that a member publishes when it starts (RAFT-160). Does
  /// nothing if the member is unknown. Runs on the apply loop.
  public void apply(ClusterMemberAttrSetRequest request, WriteBatch batch) {
    Member known = records.members.get(request.getMemberID());
    if (known == null) {
      return;
    }
    put(
        new Member(
            known.id(),
            request.getMemberAttributes().getName(),
            known.peerUrls(),
            request.getMemberAttributes().getClientUrlsList(),
            known.learner()),
        batch);
  }

  /// Sets the cluster version. Runs on the apply loop.
  public void apply(ClusterVersionSetRequest request, WriteBatch batch) {
    batch.put(Bucket.CLUSTER, CLUSTER_VERSION, utf8(request.getVer()));
    LOG.atInfo()
        .addKeyValue("cluster-version", request.getVer())
        .log(
            records.clusterVersion == null
                ? "set initial cluster version"
                : "updated cluster version");
    replace(new Records(records.members, records.removed, request.getVer()));
  }

  private void put(Member member, WriteBatch batch) {
    batch.put(Bucket.MEMBERS, utf8(MemberIds.hex(member.id())), MemberJson.encode(member));
    NavigableMap<Long, Member> members = copyOf(records.members);
    members.put(member.id(), member);
    replace(new Records(members, records.removed, records.clusterVersion));
    directory.memberAddedOrUpdated(member.id(), member.peerUrls());
  }

  private void remove(long id, WriteBatch batch) {
    byte[] key = utf8(MemberIds.hex(id));
    batch.delete(Bucket.MEMBERS, key);
    batch.put(Bucket.MEMBERS_REMOVED, key.clone(), utf8("removed"));
    NavigableMap<Long, Member> members = copyOf(records.members);
    members.remove(id);
    Set<Long> removed = new HashSet<>(records.removed);
    removed.add(id);
    replace(new Records(members, removed, records.clusterVersion));
  }

  private void replace(Records updated) {
    records = updated;
    learner = Membership.super.isLearner();
  }

  private static Records read(ReadView view) {
    NavigableMap<Long, Member> members = new TreeMap<>(Long::compareUnsigned);
    Set<Long> removed = new HashSet<>();
    view.scan(
        Bucket.MEMBERS,
        new byte[0],
        null,
        (key, value) -> {
          Member member = MemberJson.decode(value);
          members.put(member.id(), member);
          return true;
        });
    view.scan(
        Bucket.MEMBERS_REMOVED,
        new byte[0],
        null,
        (key, value) -> {
          removed.add(Long.parseUnsignedLong(new String(key, StandardCharsets.UTF_8), 16));
          return true;
        });
    byte[] version = view.get(Bucket.CLUSTER, CLUSTER_VERSION);
    return new Records(
        members, removed, version == null ? null : new String(version, StandardCharsets.UTF_8));
  }

  private static NavigableMap<Long, Member> copyOf(NavigableMap<Long, Member> members) {
    return new TreeMap<>(members);
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
