package dev.etcdj.etcdctl.command;

import com.google.protobuf.ByteString;
import dev.etcdj.client.auth.RolePermission;
import dev.etcdj.client.auth.RolePermission.Access;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.text.RawText;
import java.util.List;
import java.util.Locale;

/// `role`: what may be done with which keys.
public final class RoleCommands {
  private RoleCommands() {}

  /// `role add`.
  public static CtlCommand add() {
    return new CtlCommand(
        "role add",
        "<role name>",
        "Adds a new role",
        (arguments, session) -> {
          Parse.count(arguments, 1, "role add command requires role name as its argument");
          String role = Parse.name(arguments, 0);
          session.print(session.client().auth().addRole(role), "Role " + role + " created");
        });
  }

  /// `role delete`.
  public static CtlCommand delete() {
    return new CtlCommand(
        "role delete",
        "<role name>",
        "Deletes a role",
        (arguments, session) -> {
          Parse.count(arguments, 1, "role delete command requires role name as its argument");
          String role = Parse.name(arguments, 0);
          session.print(session.client().auth().deleteRole(role), "Role " + role + " deleted");
        });
  }

  /// `role get`.
  public static CtlCommand get() {
    return new CtlCommand(
        "role get",
        "<role name>",
        "Gets detailed information of a role",
        (arguments, session) -> {
          Parse.count(arguments, 1, "role get command requires role name as its argument");
          String role = Parse.name(arguments, 0);
          print(role, session);
        });
  }

  /// Reads a role, and prints it.
  static void print(String role, Session session) {
    session.print(
        session.client().auth().role(role),
        found -> print(role, found.permissions(), session.console()));
  }

  private static void print(String role, List<RolePermission> permissions, Console console) {
    console.line("Role " + role);
    if (role.equals("root") && permissions.isEmpty()) {
      console.line("KV Read:\n\t[, <open ended>\nKV Write:\n\t[, <open ended>");
      return;
    }
    console.line("KV Read:");
    permissions(Access.WRITE, permissions, console);
    console.line("KV Write:");
    permissions(Access.READ, permissions, console);
  }

  private static void permissions(Access other, List<RolePermission> permissions, Console console) {
    for (RolePermission permission : permissions) {
      if (permission.access() != other) {
        console.print("\t");
        print(permission.range(), console);
        console.line("");
      }
    }
  }

  private static void print(KeyRange range, Console console) {
    if (range.end().isEmpty()) {
      console.bytes(range.key());
      return;
    }
    console.print("[");
    console.bytes(range.key());
    if (range.end().equals(KeyRange.all().end())) {
      console.print(", <open ended>");
    } else {
      console.print(", ");
      console.bytes(range.end());
      console.print(")");
    }
    if (!range.key().isEmpty() && range.equals(KeyRange.prefix(range.key()))) {
      console.print(" (prefix ");
      console.bytes(range.key());
      console.print(")");
    }
  }

  /// `role list`.
  public static CtlCommand list() {
    return new CtlCommand(
        "role list",
        "",
        "Lists all roles",
        (arguments, session) -> {
          Parse.count(arguments, 0, "role list command requires no arguments");
          session.print(
              session.client().auth().roles(),
              list -> list.roles().forEach(session.console()::line));
        });
  }

  /// `role grant-permission`.
  public static CtlCommand grantPermission() {
    return new CtlCommand(
        "role grant-permission",
        "[options] <role name> <permission type> <key> [endkey]",
        "Grants a key to a role",
        List.of(
            Flag.bool(
                "from-key",
                "grant a permission of keys that are greater than or equal to the given key using"
                    + " byte compare"),
            Flag.bool("prefix", "grant a prefix permission")),
        (arguments, session) -> {
          if (arguments.size() < 3) {
            throw new Failure(
                Failure.BAD_ARGS,
                "role grant command requires role name, permission type, and key [endkey] as its"
                    + " argument");
          }
          String role = Parse.name(arguments, 0);
          RolePermission permission =
              new RolePermission(access(arguments.at(1)), range(arguments, 2));
          session.print(
              session.client().auth().grantPermission(role, permission),
              "Role " + role + " updated");
        });
  }

  /// `role revoke-permission`.
  public static CtlCommand revokePermission() {
    return new CtlCommand(
        "role revoke-permission",
        "<role name> <key> [endkey]",
        "Revokes a key from a role",
        List.of(
            Flag.bool(
                "from-key",
                "revoke a permission of keys that are greater than or equal to the given key using"
                    + " byte compare"),
            Flag.bool("prefix", "revoke a prefix permission")),
        (arguments, session) -> {
          if (arguments.size() < 2) {
            throw new Failure(
                Failure.BAD_ARGS,
                "role revoke-permission command requires role name and key [endkey] as its"
                    + " argument");
          }
          String role = Parse.name(arguments, 0);
          KeyRange range = range(arguments, 1);
          session.print(
              session.client().auth().revokePermission(role, range),
              revoked(arguments.at(1), range.end()) + " is revoked from role " + role);
        });
  }

  private static String revoked(String key, ByteString end) {
    if (end.isEmpty()) {
      return "Permission of key " + key;
    }
    return "Permission of range ["
        + key
        + ", "
        + (end.equals(KeyRange.all().end()) ? "<open ended>" : RawText.decode(end) + ")");
  }

  private static Access access(String type) {
    try {
      return Access.valueOf(type.toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException e) {
      throw new Failure(Failure.BAD_ARGS, "invalid permission type: " + type);
    }
  }

  /// The range that argument `first`, the one behind it and the two flags stand for. An empty key
  /// means the first of all keys.
  private static KeyRange range(Arguments arguments, int first) {
    ByteString key = RawText.bytes(arguments.at(first));
    boolean prefix = arguments.is("prefix");
    boolean fromKey = arguments.is("from-key");
    boolean alone = arguments.size() == first + 1;
    if (prefix && fromKey && (alone || key.isEmpty())) {
      throw new Failure(Failure.BAD_ARGS, "--from-key and --prefix flags are mutually exclusive");
    }
    if (key.isEmpty()) {
      return prefix || fromKey ? KeyRange.all() : KeyRange.single(KeyRange.all().key());
    }
    if (!alone && (prefix || fromKey)) {
      throw new Failure(
          Failure.BAD_ARGS,
          "unexpected endkey argument with " + (prefix ? "--prefix" : "--from-key") + " flag");
    }
    if (!alone) {
      return KeyRange.of(key, RawText.bytes(arguments.at(first + 1)));
    }
    return prefix ? KeyRange.prefix(key) : fromKey ? KeyRange.from(key) : KeyRange.single(key);
  }
}
