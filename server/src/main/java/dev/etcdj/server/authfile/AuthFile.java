package dev.etcdj.server.authfile;

import static dev.etcdj.server.config.ConfigException.refused;
import static dev.etcdj.server.config.ConfigException.require;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.authpb.Permission;
import dev.etcdj.proto.text.TextFiles;
import dev.etcdj.proto.wire.Prefixes;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.yaml.YamlDocument;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The users and roles that `--auth-file` declares.
///
/// ```yaml
/// users:
///   root: {password-file: root.txt}
///   app: {roles: [app]}
/// roles:
///   app: [{prefix: /app/, access: readwrite}, {key: version, access: read}]
///   reader: [{prefix: "", access: read}] # all keys
/// ```
///
/// @param users includes `root`, which has the role `root`
/// @param roles the permissions of each role
public record AuthFile(Map<String, Account> users, Map<String, List<Permission>> roles) {
  private static final String ROOT = "root";

  /// bcrypt reads no more.
  private static final int MAX_PASSWORD_BYTES = 72;

  /// Leaves room for UTF-16 and for empty lines at the end.
  private static final int MAX_PASSWORD_FILE_BYTES = 1 << 10;

  /// From the least key on, without an end: what `etcdctl` grants for an empty prefix.
  private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[] {0});

  /// @param password null for a user who is known only by a certificate
  public record Account(@Nullable String password, Set<String> roles) {
    @Override
    public String toString() {
      return "Account" + roles;
    }
  }

  /// Reads the file and the password files that it names, relative to its directory.
  ///
  /// @throws ConfigException naming the file and the fault
  public static AuthFile read(Path file) throws ConfigException {
    try {
      Object root = YamlDocument.readWhole(file);
      Map<?, ?> content = object(root, "the file", "users", "roles");
      Map<String, List<Permission>> roles = new TreeMap<>();
      for (Map.Entry<?, ?> role : object(content.get("roles"), "roles").entrySet()) {
        String name = text(role.getKey(), "a role's name");
        require(
            !name.equals(DeclaredNames.ROLE), () -> "the role " + name + " belongs to the members");
        roles.put(name, permissions(role.getValue(), "role " + name));
      }
      Map<String, Account> users = new TreeMap<>();
      for (Map.Entry<?, ?> user : object(content.get("users"), "users").entrySet()) {
        String name = text(user.getKey(), "a user's name");
        users.put(name, account(name, user.getValue(), roles.keySet(), file));
      }
      require(users.containsKey(ROOT), () -> "the user root is missing");
      return new AuthFile(users, roles);
    } catch (ConfigException | InvalidPathException e) {
      throw refused("--auth-file %s: %s".formatted(file, e.getMessage()));
    }
  }

  private static Account account(String name, @Nullable Object value, Set<String> known, Path file)
      throws ConfigException {
    Map<?, ?> user = object(value, "user " + name, "password-file", "roles");
    Set<String> roles = new TreeSet<>(name.equals(ROOT) ? Set.of(ROOT) : Set.of());
    for (Object each : list(user.get("roles"), "the roles of user " + name)) {
      String role = text(each, "a role of user " + name);
      require(role.equals(ROOT) || known.contains(role), () -> "role " + role + " is not declared");
      roles.add(role);
    }
    if (!user.containsKey("password-file")) {
      return new Account(null, roles);
    }
    String path = text(user.get("password-file"), "the password-file of user " + name);
    return new Account(password(file.resolveSibling(path)), roles);
  }

  private static String password(Path file) throws ConfigException {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_PASSWORD_FILE_BYTES);
      String password = TextFiles.decode(bytes).replaceFirst("[\r\n]\\s*\\z", "");
      int length = password.getBytes(StandardCharsets.UTF_8).length;
      require(
          length > 0
              && length <= MAX_PASSWORD_BYTES
              && !password.contains("\ufffd")
              && in.read() < 0,
          () ->
              "the password in %s must be 1 to %d bytes of UTF-8"
                  .formatted(file, MAX_PASSWORD_BYTES));
      return password;
    } catch (IOException e) {
      throw refused("cannot read a password: " + e);
    }
  }

  private static List<Permission> permissions(@Nullable Object value, String role)
      throws ConfigException {
    Map<List<ByteString>, Permission> byRange = new LinkedHashMap<>();
    String what = "a permission of " + role;
    for (Object each : list(value, role)) {
      Map<?, ?> fields = object(each, what, "key", "prefix", "access");
      boolean prefix = fields.containsKey("prefix");
      require(prefix != fields.containsKey("key"), () -> what + " needs either key or prefix");
      Object written = fields.get(prefix ? "prefix" : "key");
      // A template whose variable is unset leaves `prefix:`, which must not grant everything.
      require(
          !prefix || written != null,
          () -> what + " has no prefix; write prefix: \"\" for all keys");
      boolean all = prefix && "".equals(written);
      ByteString key = all ? ALL_KEYS : ByteString.copyFromUtf8(text(written, what));
      ByteString end = all ? ALL_KEYS : prefix ? Prefixes.rangeEnd(key) : ByteString.EMPTY;
      Permission.Type type =
          switch (String.valueOf(fields.get("access"))) {
            case "read" -> Permission.Type.READ;
            case "write" -> Permission.Type.WRITE;
            case "readwrite" -> Permission.Type.READWRITE;
            default -> throw refused(what + " needs the access read, write or readwrite");
          };
      Permission permission =
          Permission.newBuilder().setKey(key).setRangeEnd(end).setPermType(type).build();
      require(byRange.put(List.of(key, end), permission) == null, () -> what + " is given twice");
    }
    return new ArrayList<>(byRange.values());
  }

  /// @param keys the allowed keys; none allows all
  private static Map<?, ?> object(@Nullable Object value, String what, String... keys)
      throws ConfigException {
    if (value == null) {
      return Map.of();
    }
    if (!(value instanceof Map<?, ?> object)) {
      throw refused(what + " must be an object");
    }
    for (Object key : object.keySet()) {
      if (keys.length > 0 && !List.of(keys).contains(key)) {
        throw refused(
            "%s has the unknown key %s; its keys are %s"
                .formatted(what, key, String.join(", ", keys)));
      }
    }
    return object;
  }

  private static List<?> list(@Nullable Object value, String what) throws ConfigException {
    if (value instanceof List<?> list) {
      return list;
    }
    require(value == null, () -> what + " must be a list");
    return List.of();
  }

  private static String text(@Nullable Object value, String what) throws ConfigException {
    String text = YamlDocument.text(value);
    if (text == null || text.isEmpty()) {
      throw refused(what + " must be a text that is not empty");
    }
    return text;
  }
}
