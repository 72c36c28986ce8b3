package dev.etcdj.proto.x509;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateParsingException;
import java.util.Arrays;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;

/// A subject or an issuer. Two names are equal only if their bytes are: neither case nor string
/// types are folded.
final class DistinguishedName {
  private static final String COMMON_NAME = "2.5.4.3";
  private static final Pattern PRINTABLE = Pattern.compile("[A-Za-z0-9 '()+,\\-./:=?*&]*");
  private static final Pattern NUMERIC = Pattern.compile("[0-9 ]*");

  private final byte[] encoded;

  /// The last common name in the encoding; empty if there is none.
  final String commonName;

  DistinguishedName(Der name) throws CertificateParsingException {
    encoded = name.encoded();
    String last = "";
    while (name.hasNext()) {
      for (Der set = name.next(Der.SET); set.hasNext(); ) {
        Der attribute = set.next(Der.SEQUENCE);
        String type = attribute.next(Der.OID).oid();
        String value = text(attribute.next());
        if (type.equals(COMMON_NAME)) {
          last = value;
        }
      }
    }
    commonName = last;
  }

  /// Invalid bytes are refused and never replaced, so that two users cannot become one.
  private static String text(Der value) throws CertificateParsingException {
    return switch (value.tag) {
      case 0x0c -> decode(value, StandardCharsets.UTF_8);
      case 0x12 -> matching(value, NUMERIC);
      case 0x13 -> matching(value, PRINTABLE);
      case 0x14 -> decode(value, StandardCharsets.ISO_8859_1);
      case 0x16 -> value.ascii();
      case 0x1e -> {
        String text = decode(value, StandardCharsets.UTF_16BE);
        Der.require(text.codePoints().noneMatch(c -> c >= 0xfffe || (c >= 0xfdd0 && c <= 0xfdef)));
        yield text.endsWith("\0") ? text.substring(0, text.length() - 1) : text;
      }
      default ->
          throw new CertificateParsingException(
              "x509: invalid RDNSequence: invalid attribute value: unsupported string type: "
                  + value.tag);
    };
  }

  private static String matching(Der value, Pattern alphabet) throws CertificateParsingException {
    String text = value.ascii();
    if (!alphabet.matcher(text).matches()) {
      throw new CertificateParsingException("x509: invalid RDNSequence: invalid attribute value");
    }
    return text;
  }

  private static String decode(Der value, Charset charset) throws CertificateParsingException {
    try {
      return charset.newDecoder().decode(ByteBuffer.wrap(value.content())).toString();
    } catch (CharacterCodingException e) {
      throw new CertificateParsingException(
          "x509: invalid RDNSequence: invalid attribute value: invalid " + charset + " string", e);
    }
  }

  /// Returns the empty name if the JDK cannot read one that Go accepts, such as one with bytes
  /// behind an attribute's value. No verdict and no user depends on the principal.
  X500Principal principal() {
    try {
      return new X500Principal(encoded);
    } catch (IllegalArgumentException unreadable) {
      return new X500Principal("");
    }
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof DistinguishedName name && Arrays.equals(encoded, name.encoded);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(encoded);
  }
}
