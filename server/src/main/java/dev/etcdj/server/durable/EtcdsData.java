package dev.etcdj.server.durable;

import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.membership.MemberJson;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// What to tell who starts a member on the data directory of etcd's: the log could be read here,
/// the store cannot, and the command that takes its contents over can be told from the settings.
final class EtcdsData {
  private EtcdsData() {}

  static StartException refusal(DataDir dir, ServerConfig config) {
    List<Member> known = members(dir.db());
    int members = known.size();
    Path target = beside(dir.root());
    List<String> command = new ArrayList<>(List.of("bin/etcdutl-j", "snapshot", "restore"));
    if (members > 1) {
      command.add("backup.db");
    } else {
      command.addAll(List.of(dir.db().toString(), "--skip-hash-check"));
    }
    command.addAll(List.of("--data-dir", target.toString()));
    Path walDir = config.storage().walDir();
    if (walDir != null) {
      command.addAll(List.of("--wal-dir", beside(walDir).toString()));
    }
    String name = config.identity().name();
    List<String> own = Urls.texts(config.identity().peerUrls());
    command.addAll(List.of("--name", name, "--initial-cluster"));
    if (members > 1) {
      // All must be told the same, and the flags of members that were added one by one differ.
      command.add(
          known.stream()
              .filter(member -> member.started() && !member.learner())
              .map(member -> listed(member.name(), member.peerUrls()))
              .collect(Collectors.joining(",")));
    } else {
      command.addAll(
          List.of(listed(name, own), "--initial-cluster-token", config.cluster().token()));
    }
    command.addAll(List.of("--initial-advertise-peer-urls", String.join(",", own)));
    String first =
        members > 1
            ? ("Its cluster has %d members, and all must begin with the same backup: take one while"
                    + " etcd runs (etcdctl snapshot save backup.db), stop etcd, then for each member")
                .formatted(members)
            : "To go on with its data, stop etcd, then";
    return new StartException(
        ("\"%s\" is the data directory of an etcd member: its store is etcd's own (bbolt). %s run"
                + " `%s` and start etcd-j with --data-dir %s%s")
            .formatted(
                dir.root(),
                first,
                command.stream().map(EtcdsData::quoted).collect(Collectors.joining(" ")),
                quoted(target.toString()),
                walDir == null ? "" : " --wal-dir " + quoted(beside(walDir).toString())));
  }

  private static Path beside(Path folder) {
    return folder.resolveSibling(folder.getFileName() + ".etcd-j");
  }

  private static String listed(String name, List<String> urls) {
    return urls.stream().map(url -> name + "=" + url).collect(Collectors.joining(","));
  }

  /// The members that the store knows; none when it cannot tell.
  private static List<Member> members(Path db) {
    List<Member> members = new ArrayList<>();
    try (BboltReader reader = BboltReader.open(db)) {
      BboltReader.Cursor row = reader.cursor(Bucket.MEMBERS.text());
      while (row.next()) {
        members.add(MemberJson.decode(row.value()));
      }
    } catch (StorageException | IllegalArgumentException damaged) {
      return List.of();
    }
    return members;
  }

  /// As a shell takes it for one word.
  private static String quoted(String word) {
    return word.matches("[-\\w./:=,@+]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
