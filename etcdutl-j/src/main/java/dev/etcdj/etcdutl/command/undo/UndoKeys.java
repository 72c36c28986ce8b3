package dev.etcdj.etcdutl.command.undo;

import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.decode.RegistryKey;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The arguments of `undo` that choose its keys.
final class UndoKeys {
  static final List<Flag> FLAGS =
      List.of(
          new Flag(
              "match",
              (char) 0,
              Flag.Kind.REGEXP,
              "",
              "Only the keys in which this regular expression is found"),
          Flag.text(
              "namespace", "", "Only this Kubernetes namespace and its objects; needs no prefix"),
          Flag.text("kubernetes-prefix", "/registry", "The API server's --etcd-prefix"));

  private final List<String> words;
  private final @Nullable Pattern match;
  private final @Nullable String namespace;
  private final String root;
  private final ByteString prefix;

  UndoKeys(Arguments line) {
    words = line.positional();
    match = line.has("match") ? Pattern.compile(line.text("match")) : null;
    namespace = line.has("namespace") ? line.text("namespace") : null;
    root = ("/" + line.text("kubernetes-prefix") + "/").replaceAll("/+", "/");
    prefix =
        ByteString.copyFromUtf8(
            !words.isEmpty() ? words.getFirst() : namespace == null ? "" : root);
  }

  /// @param hasPlan whether the keys are those of an earlier plan
  void check(boolean hasPlan) {
    Failure.require(
        namespace == null || RegistryKey.isNamespace(namespace),
        "--namespace must be the name of a Kubernetes namespace");
    Failure.require(
        hasPlan || words.size() == 1 || (words.isEmpty() && namespace != null),
        "undo needs one prefix, or --namespace; '' means all keys");
    String text = prefix.toStringUtf8();
    Failure.require(
        namespace == null || text.startsWith(root) || root.startsWith(text),
        "the prefix is outside " + root + ": give the API server's with --kubernetes-prefix");
  }

  boolean hasPrefix() {
    return !words.isEmpty();
  }

  boolean isFiltered() {
    return match != null || namespace != null;
  }

  ByteString prefix() {
    return prefix;
  }

  /// Returns an empty key without `--namespace`.
  ByteString namespaceKey() {
    return ByteString.copyFromUtf8(namespace == null ? "" : root + "namespaces/" + namespace);
  }

  Optional<RegistryKey> parse(ByteString key) {
    return RegistryKey.of(root, key.toStringUtf8());
  }

  boolean contains(ByteString key) {
    return key.startsWith(prefix)
        && (match == null || match.matcher(key.toStringUtf8()).find())
        && (namespace == null
            || parse(key).filter(one -> one.namespace().equals(namespace)).isPresent());
  }
}
