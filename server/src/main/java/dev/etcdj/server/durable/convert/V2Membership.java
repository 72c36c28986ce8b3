package dev.etcdj.server.durable.convert;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.core.membership.PeerDirectory;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.core.statemachine.wire.EntryDecoder;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.RowKeys;
import dev.etcdj.proto.check.InvariantViolation;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.server.durable.StartException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Computes the membership as etcd 3.5 does: from the v2 store of its last snapshot and the entries
/// after it. The copy in its v3 store can be wrong without any effect on 3.5, for example with a
/// promoted member that is still listed as a learner.
final class V2Membership {
  /// etcd 3.5 rejects a second learner when it applies the entry, so the WAL may contain one.
  static final int MAX_LEARNERS = 1;

  private V2Membership() {}

  /// Replaces the member buckets of `rows` by the membership at their consistent index.
  ///
  /// @param v2Store JSON; null if the WAL has all entries from index 1
  /// @param entries all entries after the snapshot. Only those of the v2 API and configuration
  ///     changes have their data
  /// @throws StartException if clients have used the v2 API
  static void replace(StoreRows rows, byte @Nullable [] v2Store, List<Entry> entries)
      throws StartException, IOException {
    try (Backend scratch = new MemoryBackend(BackendOptions.of(() -> 0, () -> {}))) {
      if (v2Store != null) {
        WriteBatch batch = scratch.begin();
        load(v2Store, batch);
        batch.publish();
      }
      ClusterMembership membership = new ClusterMembership(0, 0, MAX_LEARNERS, PeerDirectory.NONE);
      try (ReadView view = scratch.read()) {
        membership.load(view);
      }
      WriteBatch batch = scratch.begin();
      long applied = rows.consistentIndex();
      for (Entry entry : entries) {
        if (entry.type() != EntryType.NORMAL) {
          if (entry.index() <= applied) {
            var _ = membership.apply(new RaftpbConfChangeCodec().decode(entry), batch);
          }
        } else if (!entry.data().isEmpty()
            && command(entry) instanceof Command.MemberAttributes(var request)
            && entry.index() <= applied) {
          membership.apply(request, batch);
        }
      }
      batch.publish();
      try (ReadView view = scratch.read()) {
        for (Bucket bucket : List.of(Bucket.MEMBERS, Bucket.MEMBERS_REMOVED)) {
          rows.clear(bucket);
          rows.edit(bucket).putAll(StoreRows.of(view).edit(bucket));
        }
      }
    }
  }

  /// @throws StartException for a request of a client of the v2 API
  static Command command(Entry entry) throws StartException, IOException {
    try {
      return EntryDecoder.command(entry.data().unsafeArray());
    } catch (InvariantViolation fromClient) {
      throw usesV2("entry " + entry.index() + " of its WAL is a request of the v2 API");
    }
  }

  private static void load(byte[] v2Store, WriteBatch batch) throws StartException, IOException {
    try {
      JsonObject store = JsonParser.parseString(new String(v2Store, UTF_8)).getAsJsonObject();
      Map<String, JsonElement> top = children(store.get("Root"));
      requireNoClientData(top);
      Map<String, JsonElement> cluster = children(top.get("0"));
      children(cluster.get("members"))
          .forEach(
              (id, node) -> {
                Member member = member(Long.parseUnsignedLong(id, 16), children(node));
                batch.put(Bucket.MEMBERS, RowKeys.member(member.id()), MemberJson.encode(member));
              });
      for (String id : children(cluster.get("removed_members")).keySet()) {
        batch.put(Bucket.MEMBERS_REMOVED, id.getBytes(UTF_8), "removed".getBytes(UTF_8));
      }
    } catch (JsonParseException | IllegalStateException e) {
      throw new IOException("the v2 store is not valid: " + e.getMessage(), e);
    }
  }

  /// Whether a v2 store has only what the v3 store has too.
  static boolean hasOnlyMembership(byte[] v2Store) {
    try {
      JsonObject store = JsonParser.parseString(new String(v2Store, UTF_8)).getAsJsonObject();
      requireNoClientData(children(store.get("Root")));
      return true;
    } catch (StartException | JsonParseException | IllegalStateException e) {
      return false;
    }
  }

  /// Keys are under `/1`. Users and roles are under `/2`, whose directories stay when all are gone.
  private static void requireNoClientData(Map<String, JsonElement> top) throws StartException {
    if (!children(top.get("1")).isEmpty()) {
      throw usesV2("its v2 store has keys");
    }
    if (children(top.get("2")).values().stream().anyMatch(node -> !children(node).isEmpty())) {
      throw usesV2("its v2 store has users or roles");
    }
  }

  private static StartException usesV2(String finding) {
    return new StartException(
        finding
            + ", and there is no v2 API here: delete the v2 data, then run etcd 3.5 without"
            + " --enable-v2 and with --snapshot-count=1 until it has saved a snapshot");
  }

  private static Member member(long id, Map<String, JsonElement> parts) {
    Member raft = part(parts.get("raftAttributes"));
    Member published = part(parts.get("attributes"));
    return new Member(
        id, published.name(), raft.peerUrls(), published.clientUrls(), raft.learner());
  }

  private static Member part(@Nullable JsonElement node) {
    JsonElement value = node == null ? null : node.getAsJsonObject().get("Value");
    return MemberJson.decode((value == null ? "{}" : value.getAsString()).getBytes(UTF_8));
  }

  private static Map<String, JsonElement> children(@Nullable JsonElement node) {
    JsonElement children = node == null ? null : node.getAsJsonObject().get("Children");
    return children == null || children.isJsonNull()
        ? Map.of()
        : children.getAsJsonObject().asMap();
  }
}
