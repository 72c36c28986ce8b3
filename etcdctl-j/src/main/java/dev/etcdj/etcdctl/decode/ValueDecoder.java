package dev.etcdj.etcdctl.decode;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Recognizes the formats in which a Kubernetes API server stores objects, by their first bytes.
public final class ValueDecoder {
  private static final String ENCRYPTED = "k8s:enc:";
  private static final Pattern PROVIDER_AND_KEY =
      Pattern.compile(ENCRYPTED + "(\\w+:v\\d+):([ -~]+?):");
  private static final int HEAD_BYTES = 256;

  private ValueDecoder() {}

  /// Decodes any bytes. A value that is damaged or beyond a limit gives a note, not an exception.
  ///
  /// @param key tells whether a value that cannot be read may be a Secret
  public static DecodedValue decode(ByteString key, ByteString value) {
    Matcher provider = PROVIDER_AND_KEY.matcher(head(value));
    if (head(value).startsWith(ENCRYPTED)) {
      String how =
          provider.lookingAt()
              ? " with " + provider.group(1) + " and the key " + provider.group(2)
              : "";
      return new DecodedValue(
          "encrypted", null, "The API server has encrypted this value" + how + ".", false);
    }
    boolean isCompressed = value.startsWith(CompressionFrame.MAGIC);
    String encoding = isCompressed ? "compressed" : format(value);
    if (encoding.isEmpty()) {
      return new DecodedValue("", null, "", false);
    }
    try {
      ByteString content = value;
      if (isCompressed) {
        content = CompressionFrame.content(value);
        encoding = (encoding + " " + format(content)).strip();
      }
      JsonObject object = read(content);
      return new DecodedValue(
          encoding, object, "", new JsonPrimitive("Secret").equals(object.get("kind")));
    } catch (IOException e) {
      String note = "This value cannot be decoded: " + e.getMessage() + ".";
      return new DecodedValue(encoding, null, note, key.toStringUtf8().contains("/secrets/"));
    }
  }

  private static JsonObject read(ByteString content) throws IOException {
    DecodeBudget.checkSize(content.size());
    if (content.startsWith(ProtobufObjectReader.MAGIC)) {
      return new ProtobufObjectReader().read(content);
    }
    JsonElement document = DocumentReader.read(content, new DecodeBudget(), 0);
    if (!document.isJsonObject()) {
      throw new IOException("it is not an object");
    }
    return document.getAsJsonObject();
  }

  private static String format(ByteString value) {
    if (value.startsWith(ProtobufObjectReader.MAGIC)) {
      return "protobuf";
    }
    if (head(value).stripLeading().startsWith("{")) {
      return "JSON";
    }
    return value.startsWith(DocumentReader.CBOR_MAGIC) ? "CBOR" : "";
  }

  private static String head(ByteString value) {
    return value.substring(0, Math.min(value.size(), HEAD_BYTES)).toStringUtf8();
  }
}
