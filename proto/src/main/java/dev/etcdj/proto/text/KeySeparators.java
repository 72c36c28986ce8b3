package dev.etcdj.proto.text;

import com.google.protobuf.ByteString;

/// The characters that end a segment of a key, in reports by prefix.
///
/// @param characters one or more of ASCII, so that no prefix ends inside a character
public record KeySeparators(String characters) {
  public static final KeySeparators SLASH = new KeySeparators("/");

  /// The usual separators, in the order in which [#prefixLength] tries them.
  private static final String USUAL = "/:.";

  /// Each byte of each key is compared with all separators.
  private static final int MAX_SEPARATORS = 8;

  /// @throws IllegalArgumentException with a message for the user
  public KeySeparators {
    if (characters.isEmpty()
        || characters.length() > MAX_SEPARATORS
        || characters.chars().anyMatch(character -> character > Byte.MAX_VALUE)) {
      throw new IllegalArgumentException(
          "separators must be 1 to " + MAX_SEPARATORS + " ASCII characters, such as /:.");
    }
  }

  /// Reads the separators of a request or a response, in which none stands for the slash.
  public static KeySeparators orSlash(ByteString characters) {
    return characters.isEmpty() ? SLASH : new KeySeparators(characters.toStringUtf8());
  }

  /// Whether this byte of a key ends a segment.
  public boolean contains(int keyByte) {
    return keyByte >= 0 && characters.indexOf(keyByte) >= 0;
  }

  /// Returns the length of the first `segments` segments of `key`, for counts that are made before
  /// anybody can choose a separator. A key without a slash is split at colons, and a key with
  /// neither at dots. The first byte ends no segment.
  ///
  /// @param maxBytes how much of the key is searched
  /// @return 0 if the key has no separator
  public static int prefixLength(ByteString key, long segments, int maxBytes) {
    int end = Math.min(key.size(), maxBytes);
    int length = 0;
    for (int choice = 0; choice < USUAL.length() && length == 0; choice++) {
      char separator = USUAL.charAt(choice);
      for (int at = 1, found = 0; at < end && found < segments; at++) {
        if (key.byteAt(at) == separator) {
          length = at + 1;
          found++;
        }
      }
    }
    return length;
  }

  /// Returns a prefix of [#prefixLength] without its last segment; empty if it has only one.
  public static ByteString parentOf(ByteString prefix) {
    int last = prefix.size() - 1;
    for (int at = last - 1; at > 0; at--) {
      if (prefix.byteAt(at) == prefix.byteAt(last)) {
        return prefix.substring(0, at + 1);
      }
    }
    return ByteString.EMPTY;
  }
}
