package dev.etcdj.proto.x509;

import dev.etcdj.proto.files.FileErrors;
import dev.etcdj.proto.text.Base64Text;
import dev.etcdj.proto.text.TextFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.CertificateParsingException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Reads certificates and private keys from PEM files. A file may hold both, in any order, and
/// other blocks and text besides. Every failure is an [IOException] that names the file.
public final class Pem {
  private static final Pattern BLOCK =
      Pattern.compile("(?m)^-----BEGIN ([A-Z0-9 ]+)-----([^-]*+)-----END \\1-----");
  private static final byte[] VERSION_0 = {Der.INTEGER, 1, 0};
  private static final byte[] RSA = HexFormat.of().parseHex("06092a864886f70d0101010500");
  private static final byte[] EC = HexFormat.of().parseHex("06072a8648ce3d0201");

  private Pem() {}

  /// All certificates of a file, in their order, and at least one. A file with one certificate in
  /// DER is read too.
  public static List<ParsedCertificate> certificates(Path file) throws IOException {
    byte[] content = read(file);
    List<byte[]> blocks = blocks(content, "(X509 )?CERTIFICATE");
    if (blocks.isEmpty() && (content.length == 0 || content[0] != Der.SEQUENCE)) {
      throw new IOException("no certificate in " + file);
    }
    List<ParsedCertificate> found = new ArrayList<>();
    try {
      for (byte[] der : blocks.isEmpty() ? List.of(content) : blocks) {
        found.add(new ParsedCertificate(der));
      }
    } catch (CertificateParsingException e) {
      throw new IOException("cannot read certificates from " + file + ": " + e.getMessage(), e);
    }
    return List.copyOf(found);
  }

  /// The first private key of a file: PKCS#8, PKCS#1 (RSA) or SEC 1 (EC), not encrypted. As in Go,
  /// the content decides the form, not the label.
  public static PrivateKey privateKey(Path file) throws IOException {
    return privateKey(read(file), file.toString());
  }

  /// As [#privateKey(Path)], for a file that has been read. `file` names it in errors.
  public static PrivateKey privateKey(byte[] content, String file) throws IOException {
    List<byte[]> blocks = blocks(content, "(RSA |EC |ED25519 )?PRIVATE KEY");
    if (blocks.isEmpty()) {
      boolean encrypted = text(content).contains("ENCRYPTED");
      throw new IOException("no private key in " + file + (encrypted ? ": it is encrypted" : ""));
    }
    try {
      byte[] key = pkcs8(blocks.getFirst());
      Der fields = Der.over(key).next(Der.SEQUENCE);
      fields.next(Der.INTEGER);
      return Algorithms.keyFactory(fields.next(Der.SEQUENCE))
          .generatePrivate(new PKCS8EncodedKeySpec(key));
    } catch (GeneralSecurityException e) {
      String cause = e instanceof CertificateParsingException ? "malformed key" : e.getMessage();
      throw new IOException("cannot read a private key from " + file + ": " + cause, e);
    }
  }

  /// PKCS#8 is the one form that the JDK reads. It wraps the other two (RFC 5208, RFC 5915).
  private static byte[] pkcs8(byte[] key) throws CertificateParsingException {
    Der fields = Der.over(key).next(Der.SEQUENCE);
    fields.next(Der.INTEGER);
    int second = fields.next().tag;
    if (second == Der.SEQUENCE) {
      return key;
    }
    byte[] algorithm =
        second == Der.INTEGER
            ? Der.encode(Der.SEQUENCE, RSA)
            : Der.encode(Der.SEQUENCE, EC, fields.next(Der.CONSTRUCTED).content());
    return Der.encode(Der.SEQUENCE, VERSION_0, algorithm, Der.encode(Der.OCTET_STRING, key));
  }

  /// The text of a PEM file as an editor shows it, with line feeds and without indentation.
  public static String text(byte[] content) {
    // A bundle that was concatenated from several files has a byte order mark for each.
    return TextFiles.decode(content)
        .replace("\ufeff", "")
        .lines()
        .map(String::strip)
        .collect(Collectors.joining("\n"));
  }

  /// The first revocation list of a file, in DER.
  public static byte[] revocationList(Path file) throws IOException {
    byte[] content = read(file);
    List<byte[]> blocks = blocks(content, "(X509 )?CRL");
    return blocks.isEmpty() ? content : blocks.getFirst();
  }

  /// The content of the blocks whose label matches. Blocks that are not base64 are skipped.
  static List<byte[]> blocks(byte[] content, String label) {
    String text = text(content);
    List<byte[]> blocks = new ArrayList<>();
    for (Matcher block = BLOCK.matcher(text); block.find(); ) {
      if (block.group(1).matches(label)) {
        try {
          blocks.add(Base64Text.decodeMime(block.group(2)));
        } catch (IllegalArgumentException skipped) {
          continue;
        }
      }
    }
    return blocks;
  }

  /// The bytes of a file. Fails with Go's words for a missing or forbidden one.
  public static byte[] read(Path file) throws IOException {
    try {
      return Files.readAllBytes(file);
    } catch (IOException e) {
      throw new IOException(FileErrors.unreadable(file, e), e);
    }
  }
}
