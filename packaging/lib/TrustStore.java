import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;

/// Writes a JDK trust store with the certificates of a folder: `TrustStore FOLDER FILE`. keytool
/// would need one JVM for each certificate.
final class TrustStore {
  public static void main(String[] arguments) throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    try (DirectoryStream<Path> files = Files.newDirectoryStream(Path.of(arguments[0]), "*.crt")) {
      for (Path file : files) {
        try (InputStream in = Files.newInputStream(file)) {
          store.setCertificateEntry(file.getFileName().toString(), factory.generateCertificate(in));
        }
      }
    }
    if (store.size() == 0) {
      throw new IOException(arguments[0] + " holds no certificate");
    }
    try (OutputStream out = Files.newOutputStream(Path.of(arguments[1]))) {
      store.store(out, "changeit".toCharArray()); // The JDK's default password.
    }
  }
}
