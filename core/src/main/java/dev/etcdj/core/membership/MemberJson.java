package dev.etcdj.core.membership;

import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/// Encodes and decodes members as JSON. This JSON is used in the backend, in Raft configuration
/// changes, and in the response to `GET /members` on the peer port. Source: etcd's
/// `membership/member.go`.
///
/// Keys are written in the order id, peerURLs, isLearner, name, clientURLs. Values that are false
/// or empty are omitted, except peerURLs. IDs are unsigned decimal numbers.
public final class MemberJson {
  /// The contents of the `context` field of a Raft `ConfChange`, which describes the affected
  /// member.
  ///
  /// @param promote whether the change only promotes an existing learner to a voter
  /// @param maxLearners the learner limit of the proposing member, if the change adds a learner.
  ///     etcd, and etcd-j before 0.5.0, neither write nor read this JSON key.
  public record Context(Member member, boolean promote, OptionalInt maxLearners) {
    public Context(Member member, boolean promote) {
      this(member, promote, OptionalInt.empty());
    }
  }

  private MemberJson() {}

  public static byte[] encode(Member member) {
    return encodeContext(new Context(member, false));
  }

  public static byte[] encodeContext(Context context) {
    return write(json -> member(json, context));
  }

  /// Encodes the `context` field of the `ConfChange` that adds `member`. If `member` is a learner,
  /// the JSON includes `maxLearners`, so that all members check the change against the same limit
  /// (CLUS-72).
  public static byte[] encodeAddition(Member member, int maxLearners) {
    OptionalInt limit = member.learner() ? OptionalInt.of(maxLearners) : OptionalInt.empty();
    return encodeContext(new Context(member, false, limit));
  }

  /// @throws IllegalArgumentException when `bytes` is not the JSON of a member
  public static Context decodeContext(byte[] bytes) {
    return read(bytes, MemberJson::context);
  }

  /// @throws IllegalArgumentException when `bytes` is not the JSON of a member
  public static Member decode(byte[] bytes) {
    return decodeContext(bytes).member();
  }

  /// @throws IllegalArgumentException when `bytes` is not a JSON array of members
  public static List<Member> decodeList(byte[] bytes) {
    return read(
        bytes,
        json -> {
          List<Member> members = new ArrayList<>();
          json.beginArray();
          while (json.hasNext()) {
            members.add(context(json).member());
          }
          json.endArray();
          return members;
        });
  }

  private static void member(JsonWriter json, Context context) throws IOException {
    Member member = context.member();
    boolean promote = context.promote();
    json.beginObject();
    json.name("id").jsonValue(Long.toUnsignedString(member.id()));
    if (promote) {
      json.name("peerURLs").nullValue();
    } else {
      urls(json, "peerURLs", member.peerUrls());
    }
    if (member.learner()) {
      json.name("isLearner").value(true);
    }
    if (!member.name().isEmpty()) {
      json.name("name").value(member.name());
    }
    if (!member.clientUrls().isEmpty()) {
      urls(json, "clientURLs", member.clientUrls());
    }
    if (promote) {
      json.name("isPromote").value(true);
    }
    if (context.maxLearners().isPresent()) {
      json.name("maxLearners").value(context.maxLearners().getAsInt());
    }
    json.endObject();
  }

  private static void urls(JsonWriter json, String name, List<String> urls) throws IOException {
    json.name(name).beginArray();
    for (String url : urls) {
      json.value(url);
    }
    json.endArray();
  }

  private static Context context(JsonReader json) throws IOException {
    long id = 0;
    String name = "";
    List<String> peerUrls = List.of();
    List<String> clientUrls = List.of();
    boolean learner = false;
    boolean promote = false;
    OptionalInt maxLearners = OptionalInt.empty();
    json.beginObject();
    while (json.hasNext()) {
      switch (json.nextName()) {
        case "id" -> id = new BigInteger(json.nextString()).longValue();
        case "name" -> name = json.nextString();
        case "peerURLs" -> peerUrls = strings(json);
        case "clientURLs" -> clientUrls = strings(json);
        case "isLearner" -> learner = json.nextBoolean();
        case "isPromote" -> promote = json.nextBoolean();
        case "maxLearners" -> maxLearners = OptionalInt.of(json.nextInt());
        default -> json.skipValue();
      }
    }
    json.endObject();
    return new Context(new Member(id, name, peerUrls, clientUrls, learner), promote, maxLearners);
  }

  private static List<String> strings(JsonReader json) throws IOException {
    List<String> strings = new ArrayList<>();
    if (json.peek() == JsonToken.NULL) {
      json.nextNull();
      return strings;
    }
    json.beginArray();
    while (json.hasNext()) {
      strings.add(json.nextString());
    }
    json.endArray();
    return strings;
  }

  private interface Encoder {
    void encode(JsonWriter json) throws IOException;
  }

  private interface Decoder<T> {
    T decode(JsonReader json) throws IOException;
  }

  private static byte[] write(Encoder encoder) {
    StringWriter text = new StringWriter();
    try (JsonWriter json = new JsonWriter(text)) {
      encoder.encode(json);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.toString().getBytes(StandardCharsets.UTF_8);
  }

  private static <T> T read(byte[] bytes, Decoder<T> decoder) {
    try (JsonReader json =
        new JsonReader(new StringReader(new String(bytes, StandardCharsets.UTF_8)))) {
      return decoder.decode(json);
    } catch (IOException | IllegalStateException | NumberFormatException e) {
      throw new IllegalArgumentException("not the JSON of a member: " + e.getMessage(), e);
    }
  }
}
