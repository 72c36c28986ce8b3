package dev.etcdj.etcdctl.top;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.etcdctl.inspect.Reply;
import dev.etcdj.etcdctl.inspect.Report;
import dev.etcdj.etcdctl.text.Columns;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.etcdjpb.LeaseHolder;
import dev.etcdj.proto.etcdjpb.LeaseHoldersResponse;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseLeasesRequest;
import dev.etcdj.proto.etcdserverpb.LeaseStatus;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.etcdj.proto.text.SafeText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// The leases that hold the most keys.
///
/// @param leases how many there are, listed or not
public record LeaseRanking(List<LeaseHolder> entries, long leases, List<String> notes)
    implements Report {
  /// On a member that does not rank leases, each lease costs a call that returns its keys.
  private static final int MAX_FETCHED_LEASES = 500;

  private static final int MAX_FETCHED_KEYS = 250_000;

  static LeaseRanking read(MemberInspector member, int limit) {
    Reply<LeaseHoldersResponse> reply = Reply.of(member, _ -> member.leaseHolders(limit));
    return reply.isUnsupported()
        ? fetch(member, limit)
        : new LeaseRanking(reply.get().getLeasesList(), reply.get().getTotalLeases(), List.of());
  }

  private static LeaseRanking fetch(MemberInspector member, int limit) {
    List<LeaseStatus> all =
        member
            .call(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance())
            .getLeasesList();
    List<LeaseHolder> holders = new ArrayList<>();
    long keys = 0;
    for (LeaseStatus lease : all) {
      if (holders.size() == MAX_FETCHED_LEASES || keys >= MAX_FETCHED_KEYS) {
        break;
      }
      LeaseTimeToLiveResponse response =
          member.call(
              LeaseGrpc.getLeaseTimeToLiveMethod(),
              LeaseTimeToLiveRequest.newBuilder().setID(lease.getID()).setKeys(true).build());
      keys += response.getKeysCount();
      holders.add(
          LeaseHolder.newBuilder()
              .setId(lease.getID())
              .setGrantedTtl(response.getGrantedTTL())
              .setKeys(response.getKeysCount())
              .setPrefix(
                  response.getKeysList().stream()
                      .reduce(LeaseRanking::commonPrefix)
                      .orElse(ByteString.EMPTY))
              .build());
    }
    String note =
        "%s does not rank leases, so the keys of %d of its %d leases were fetched, one call each."
            .formatted(member.name(), holders.size(), all.size());
    return new LeaseRanking(
        holders.stream()
            .sorted(Comparator.comparingLong(LeaseHolder::getKeys).reversed())
            .limit(limit)
            .toList(),
        all.size(),
        List.of(note));
  }

  private static ByteString commonPrefix(ByteString one, ByteString other) {
    int length = 0;
    while (length < Math.min(one.size(), other.size())
        && one.byteAt(length) == other.byteAt(length)) {
      length++;
    }
    return one.substring(0, length);
  }

  /// As `lease list` prints it and `lease revoke` takes it.
  private static String id(LeaseHolder lease) {
    return "%016x".formatted(lease.getId());
  }

  @Override
  public JsonObject json() {
    JsonObject json = new JsonObject();
    json.addProperty("by", Rankings.By.LEASE.word());
    json.addProperty("leases", leases);
    json.add("entries", Report.array(entries, LeaseRanking::json));
    json.add("notes", Report.array(notes));
    return json;
  }

  private static JsonObject json(LeaseHolder lease) {
    JsonObject json = new JsonObject();
    json.addProperty("id", id(lease));
    json.addProperty("ttl", lease.getGrantedTtl());
    json.addProperty("keys", lease.getKeys());
    json.addProperty("prefix", SafeText.of(lease.getPrefix()));
    return json;
  }

  @Override
  public Columns table() {
    return new Columns(
        "rrll",
        List.of("KEYS", "TTL", "LEASE", "PREFIX"),
        entries.stream()
            .map(
                lease ->
                    List.of(
                        Units.count(lease.getKeys()),
                        lease.getGrantedTtl() + "s",
                        id(lease),
                        SafeText.of(lease.getPrefix())))
            .toList());
  }

  @Override
  public List<String> lines() {
    List<String> lines = new ArrayList<>(List.of("leases: " + Units.count(leases)));
    lines.addAll(table().lines());
    return lines;
  }
}
