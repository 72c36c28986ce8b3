package dev.etcdj.etcdctl.decode;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import com.fasterxml.jackson.dataformat.cbor.CBORParser;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import java.io.IOException;

/// Reads JSON and CBOR, which need no schema.
final class DocumentReader {
  /// The tag "self-described CBOR" (RFC 8949 §3.4.6), with which Kubernetes begins each object.
  static final ByteString CBOR_MAGIC = ByteString.fromHex("d9d9f7");

  /// Kubernetes writes texts as byte strings too, and marks real bytes with this tag.
  private static final int BASE64_TAG = 22;

  private static final JsonFactory JSON = new JsonFactory();
  private static final JsonFactory CBOR = new CBORFactory();

  private DocumentReader() {}

  /// @throws IOException if `bytes` are not one document; its message quotes none of them
  static JsonElement read(ByteString bytes, DecodeBudget budget, int depth) throws IOException {
    JsonFactory format = bytes.startsWith(CBOR_MAGIC) ? CBOR : JSON;
    try (JsonParser parser = format.createParser(bytes.toByteArray())) {
      parser.nextToken();
      JsonElement document = element(parser, budget, depth);
      if (parser.nextToken() != null) {
        throw new IOException("it has bytes after its end");
      }
      return document;
    } catch (JsonProcessingException | NumberFormatException | StackOverflowError e) {
      // Jackson reads the parts of a CBOR decimal fraction by recursion, beyond the budget's reach.
      throw new IOException("it is malformed", e);
    }
  }

  private static JsonElement element(JsonParser parser, DecodeBudget budget, int depth)
      throws IOException {
    budget.charge(depth);
    return switch (parser.currentToken()) {
      case START_OBJECT -> {
        JsonObject object = new JsonObject();
        while (hasNext(parser)) {
          String name = wellFormed(parser.currentName());
          if (object.has(name)) {
            throw new IOException("it has a field twice");
          }
          parser.nextToken();
          object.add(name, element(parser, budget, depth + 1));
        }
        yield object;
      }
      case START_ARRAY -> {
        JsonArray array = new JsonArray();
        while (hasNext(parser)) {
          array.add(element(parser, budget, depth + 1));
        }
        yield array;
      }
      case VALUE_STRING -> new JsonPrimitive(wellFormed(parser.getText()));
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> number(parser);
      case VALUE_TRUE, VALUE_FALSE -> new JsonPrimitive(parser.getBooleanValue());
      case VALUE_NULL -> JsonNull.INSTANCE;
      case VALUE_EMBEDDED_OBJECT -> {
        boolean isBinary = ((CBORParser) parser).getCurrentTag() == BASE64_TAG;
        ByteString bytes = ByteString.copyFrom(parser.getBinaryValue());
        yield new JsonPrimitive(isBinary ? DocumentText.base64(bytes) : DocumentText.text(bytes));
      }
      case null, default -> throw new IOException("it is cut short");
    };
  }

  private static JsonPrimitive number(JsonParser parser) throws IOException {
    if (parser.isNaN()) {
      return new JsonPrimitive(parser.getText());
    }
    // Kubernetes writes a double as a float if that loses nothing. It needs the double's digits.
    return parser instanceof CBORParser && parser.getNumberType() == JsonParser.NumberType.FLOAT
        ? new JsonPrimitive((double) parser.getFloatValue())
        : new JsonPrimitive(parser.getDecimalValue());
  }

  private static boolean hasNext(JsonParser parser) throws IOException {
    if (parser.nextToken() == null) {
      throw new IOException("it is cut short");
    }
    return !parser.currentToken().isStructEnd();
  }

  /// Replaces unpaired surrogates, as Go does. JSON can spell them, but YAML cannot.
  private static String wellFormed(String text) {
    StringBuilder result = new StringBuilder(text.length());
    text.codePoints()
        .map(point -> Character.getType(point) == Character.SURROGATE ? 0xfffd : point)
        .forEach(result::appendCodePoint);
    return result.toString();
  }
}
