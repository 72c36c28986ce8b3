package dev.etcdj.server.admission.quota;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Finds the quotas whose prefixes a key begins with. It does not change after it is built.
final class QuotaTable {
  private final List<Quota> all;
  private final NavigableMap<ByteString, Group> groups =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());

  /// @param quotas those of the prefix, then those of all shorter prefixes that it begins with
  /// @param parent the longest of these shorter prefixes
  private record Group(ByteString prefix, List<Quota> quotas, @Nullable Group parent) {}

  QuotaTable(List<Quota> quotas) {
    this.all = List.copyOf(quotas);
    Map<ByteString, List<Quota>> sorted = new TreeMap<>(groups.comparator());
    for (Quota quota : quotas) {
      sorted.computeIfAbsent(quota.limit.prefix(), _ -> new ArrayList<>()).add(quota);
    }
    sorted.forEach(
        (prefix, own) -> {
          Group parent = longestPrefixOf(prefix);
          own.addAll(parent == null ? List.of() : parent.quotas);
          groups.put(prefix, new Group(prefix, List.copyOf(own), parent));
        });
  }

  /// In the order of the file.
  List<Quota> all() {
    return all;
  }

  /// The quotas that apply to `key`, those of the longest prefix first.
  List<Quota> of(ByteString key) {
    Group group = longestPrefixOf(key);
    return group == null ? List.of() : group.quotas;
  }

  /// Every prefix of a key is also a prefix of the greatest entry that is not greater than the key.
  private @Nullable Group longestPrefixOf(ByteString key) {
    Map.Entry<ByteString, Group> floor = groups.floorEntry(key);
    Group group = floor == null ? null : floor.getValue();
    while (group != null && !key.startsWith(group.prefix)) {
      group = group.parent;
    }
    return group;
  }
}
