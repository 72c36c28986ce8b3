package dev.etcdj.etcdctl.ui;

import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.decode.DecodedValue;
import dev.etcdj.etcdctl.decode.ValueDecoder;
import org.jspecify.annotations.Nullable;

/// All that the page gets of one value.
///
/// @param bytes the size of the stored value
/// @param stored null for a Secret whose data the user has not asked for
/// @param object null unless the value is a Kubernetes object
/// @param encoding how the API server has stored it; empty for other values
/// @param note why it is not decoded, or empty
record ValueView(
    int bytes,
    @Nullable ValueText stored,
    @Nullable ObjectText object,
    String encoding,
    String note,
    boolean secret) {
  /// A longer object is cut.
  static final int MAX_OBJECT_CHARS = 512 * 1024;

  enum Notation {
    YAML,
    JSON
  }

  record ObjectText(String text, boolean cut) {
    static ObjectText of(String whole) {
      if (whole.length() <= MAX_OBJECT_CHARS) {
        return new ObjectText(whole, false);
      }
      boolean splitsPair = Character.isLowSurrogate(whole.charAt(MAX_OBJECT_CHARS));
      return new ObjectText(whole.substring(0, MAX_OBJECT_CHARS - (splitsPair ? 1 : 0)), true);
    }
  }

  /// @param reveal whether the user has asked for a Secret's data
  static ValueView of(ByteString key, ByteString value, Notation notation, boolean reveal) {
    DecodedValue decoded = ValueDecoder.decode(key, value);
    if (decoded.encoding().equals("JSON") && !decoded.isKubernetes() && !decoded.secret()) {
      // Other applications' JSON keeps the order of its fields.
      return new ValueView(value.size(), ValueText.of(value), null, "", "", false);
    }
    boolean hidden = decoded.secret() && !reveal;
    DecodedValue shown = hidden ? decoded.withoutSecrets() : decoded;
    return new ValueView(
        value.size(),
        hidden ? null : ValueText.of(value),
        shown.object() == null
            ? null
            : ObjectText.of(notation == Notation.YAML ? shown.yaml() : shown.json()),
        shown.encoding(),
        shown.note(),
        decoded.secret());
  }
}
