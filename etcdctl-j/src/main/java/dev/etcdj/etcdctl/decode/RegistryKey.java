package dev.etcdj.etcdctl.decode;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// What the key of a Kubernetes object tells, also if its value is encrypted. Below the API
/// server's prefix, a key is `RESOURCE/NAME` or `RESOURCE/NAMESPACE/NAME`.
///
/// @param resource such as `pods`, `services/specs` or `example.com/widgets`
/// @param namespace empty for an object of the whole cluster; a Namespace has its own name here
public record RegistryKey(String resource, String namespace) {
  /// The default of the API server's `--etcd-prefix`, with the slash that follows it.
  public static final String DEFAULT_ROOT = "/registry/";

  /// Only the name of an API group has a dot, and that of a custom resource's group must have one.
  private static final Pattern LAYOUT =
      Pattern.compile("((?:services/|[^/.]*\\.[^/]*/)?+[^/]+)/(?:([^/]+)/)?([^/]*)");

  /// @param root ends with a slash
  /// @param key may lack the object's name
  public static Optional<RegistryKey> of(String root, String key) {
    Matcher parts = LAYOUT.matcher(key.startsWith(root) ? key.substring(root.length()) : "");
    if (!parts.matches()) {
      return Optional.empty();
    }
    String namespace = parts.group(parts.group(1).equals("namespaces") ? 3 : 2);
    return Optional.of(new RegistryKey(parts.group(1), namespace == null ? "" : namespace));
  }

  /// Whether Kubernetes accepts `name` for a namespace.
  public static boolean isNamespace(String name) {
    return name.matches("[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?");
  }
}
