package dev.etcdj.server.api.gateway;

import com.google.protobuf.Message;
import com.google.protobuf.StringValue;
import com.google.protobuf.util.JsonFormat;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/// Collects the output of [JsonFormat] as UTF-8, in the form that etcd's gateway sends: the field
/// names of the .proto file, no white space, and no escapes for HTML.
final class JsonEncoder implements Appendable {
  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();

  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream(256);

  JsonEncoder message(Message message) {
    try {
      PRINTER.appendTo(message, this);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return this;
  }

  JsonEncoder string(String value) {
    return message(StringValue.of(value));
  }

  /// Appends text that is already JSON.
  ///
  /// The printer escapes some characters that etcd does not, has no option for it, and appends each
  /// escape on its own. They are restored here, so that a script still finds `code = NotFound`.
  @Override
  public JsonEncoder append(CharSequence json) {
    String text = json.toString();
    if (text.length() == 6 && text.startsWith("\\u")) {
      char escaped = (char) Integer.parseInt(text, 2, 6, 16);
      text = escaped < ' ' ? text : String.valueOf(escaped);
    }
    bytes.writeBytes(text.getBytes(StandardCharsets.UTF_8));
    return this;
  }

  @Override
  public JsonEncoder append(CharSequence json, int start, int end) {
    return append(json.subSequence(start, end));
  }

  @Override
  public JsonEncoder append(char json) {
    return append(String.valueOf(json));
  }

  byte[] toByteArray() {
    return bytes.toByteArray();
  }
}
