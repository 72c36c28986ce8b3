package dev.etcdj.etcdctl.flags;

import java.util.List;
import java.util.Locale;

/// The words that shells, other stores and etcdctl for the v2 API use for our commands and flags.
/// A meaning is suggested only where that command or flag exists.
final class Synonyms {
  private Synonyms() {}

  /// Returns commands, each with the flags that it needs to do the same.
  static List<String> ofCommand(String word) {
    return switch (word.toLowerCase(Locale.ROOT)) {
      case "ls", "list", "keys", "dir" -> List.of("list", "get --prefix --keys-only \"\"");
      case "rm", "del", "delete", "remove", "revoke" ->
          List.of("del", "delete", "remove", "revoke");
      case "rmdir" -> List.of("del --prefix");
      case "set", "mk", "write", "update" -> List.of("put");
      case "create", "new", "add" -> List.of("put", "add", "grant", "save");
      case "cat", "read", "show", "describe" -> List.of("get", "timetolive", "status");
      case "status", "info" -> List.of("endpoint status", "doctor", "status", "list");
      case "health", "cluster-health", "ping" -> List.of("endpoint health --cluster", "health");
      case "members", "nodes", "cluster" -> List.of("member list");
      case "leader" -> List.of("endpoint status --cluster", "move-leader");
      case "tail", "exec-watch" -> List.of("watch");
      case "ttl" -> List.of("timetolive");
      case "renew", "refresh" -> List.of("keep-alive");
      case "password" -> List.of("passwd");
      case "clear" -> List.of("disarm");
      case "defragment" -> List.of("defrag");
      case "dashboard", "web" -> List.of("ui");
      case "rollback" -> List.of("undo");
      default -> List.of();
    };
  }

  /// Returns a flag's name without dashes, or an empty text.
  static String ofFlag(String name) {
    return switch (name) {
      case "ca-file", "trusted-ca-file", "ca" -> "cacert";
      case "cert-file" -> "cert";
      case "key-file" -> "key";
      case "username" -> "user";
      case "peers", "host", "server", "url" -> "endpoints";
      case "output", "format", "json" -> "write-out";
      case "recursive", "all" -> "prefix";
      case "revision" -> "rev";
      case "timeout", "total-timeout" -> "command-timeout";
      case "ttl" -> "lease";
      default -> "";
    };
  }
}
