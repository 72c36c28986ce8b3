package dev.etcdj.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.util.Random;
import java.util.stream.Stream;

/// PEM files that Go accepts and that exceed each default limit of the JDK's TLS.
///
/// @param ca a bundle whose CAs' names take 40 KB
/// @param chain a certificate of 120 KB for the user `app`, followed by the 41 certificates of `ca`
public record LargeCertificates(Path ca, Path chain, Path key) {
  /// Writes them into `folder`, for `host`.
  public static LargeCertificates write(Path folder, String host)
      throws IOException, GeneralSecurityException {
    var files =
        new LargeCertificates(
            folder.resolve("large-ca.pem"),
            folder.resolve("large.pem"),
            folder.resolve("large.key"));
    TestAuthority[] others = new TestAuthority[40];
    for (int i = 0; i < others.length; i++) {
      others[i] = new TestAuthority("other-" + i + (",OU=" + "x".repeat(60)).repeat(14));
    }
    TestAuthority ca = new TestAuthority("ca");
    ca.write(files.ca, others);
    // The JDK compresses a chain into its session ticket, so the names are random.
    Stream<String> names =
        new Random(1).longs(7_400).mapToObj(n -> Long.toUnsignedString(n, 36) + ".x");
    ca.issue("app", Stream.concat(Stream.of(host), names).toArray(String[]::new))
        .write(files.chain, files.key);
    Files.write(files.chain, Files.readAllBytes(files.ca), StandardOpenOption.APPEND);
    return files;
  }
}
