package dev.etcdj.etcdctl.flags;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.etcdj.client.transport.TlsOptions;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.text.RawText;
import dev.etcdj.proto.files.FileErrors;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads the flags for TLS, and refuses a wrong file in etcdctl's words.
public final class TlsFlags {
  private TlsFlags() {}

  /// Returns null for plain text, unless an endpoint asks for TLS.
  ///
  /// @throws Failure if a file cannot be read, or only one of `--cert` and `--key` is given
  public static @Nullable TlsOptions options(Arguments values) {
    for (String name : List.of("cert", "key", "cacert")) {
      Failure.require(
          !values.has(name) || !values.text(name).isEmpty(),
          "empty string is passed to --" + name + " option");
    }
    Failure.require(
        values.has("cert") == values.has("key"),
        "KeyFile and CertFile must both be present[key: %s, cert: %s]"
            .formatted(values.text("key"), values.text("cert")));
    File certFile = file(values, "cert");
    File keyFile = file(values, "key");
    File caFile = file(values, "cacert");
    boolean skipVerify = values.is("insecure-skip-tls-verify");
    if (caFile == null
        && certFile == null
        && keyFile == null
        && !skipVerify
        && values.is("insecure-transport")) {
      return null;
    }
    return new TlsOptions(caFile, certFile, keyFile, skipVerify);
  }

  private static @Nullable File file(Arguments values, String name) {
    if (!values.has(name)) {
      return null;
    }
    String path = values.text(name);
    if (!RawText.isNative(path)) {
      throw new Failure(
          Failure.BAD_ARGS,
          "open " + path + ": the JVM cannot encode this name; use a symbolic link");
    }
    File file = new File(path);
    if (!file.exists()) {
      throw new Failure(
          Failure.BAD_ARGS, FileErrors.withUser("open " + path + ": no such file or directory"));
    }
    if (!file.canRead()) {
      throw new Failure(
          Failure.BAD_ARGS, FileErrors.withUser("open " + path + ": permission denied"));
    }
    if (file.isDirectory()) {
      throw new Failure(Failure.BAD_ARGS, FileErrors.withUser("read " + path + ": is a directory"));
    }
    if (!name.equals("cacert") && lacksPem(file)) {
      String input = name.equals("cert") ? "certificate" : "key";
      throw new Failure(
          Failure.BAD_ARGS,
          FileErrors.withUser("tls: failed to find any PEM data in " + input + " input", path));
    }
    return file;
  }

  /// A pipe can be read only once, so it is left to the client.
  private static boolean lacksPem(File file) {
    try {
      return file.isFile() && !Files.readString(file.toPath(), ISO_8859_1).contains("-----BEGIN ");
    } catch (IOException e) {
      throw new Failure(Failure.BAD_ARGS, "read " + file + ": " + e.getMessage());
    }
  }
}
