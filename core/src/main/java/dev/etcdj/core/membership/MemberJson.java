package dev.etcdj.core.membership;

import static java.util.Objects.requireNonNullElse;

import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import dev.etcdj.core.json.Json;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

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

  /// The keys, in their order. Null stands for a key that is omitted.
  private record Fields(
      @Nullable BigInteger id,
      @Nullable List<String> peerURLs,
      @Nullable Boolean isLearner,
      @Nullable String name,
      @Nullable List<String> clientURLs,
      @Nullable Boolean isPromote,
      @Nullable Integer maxLearners) {

    static Fields of(Context context) {
      Member member = context.member();
      return new Fields(
          Json.unsigned(member.id()),
          member.peerUrls(),
          member.learner() ? true : null,
          member.name().isEmpty() ? null : member.name(),
          member.clientUrls().isEmpty() ? null : member.clientUrls(),
          context.promote() ? true : null,
          context.maxLearners().isPresent() ? context.maxLearners().getAsInt() : null);
    }

    Context context() {
      Member member =
          new Member(
              id == null ? 0 : id.longValue(),
              requireNonNullElse(name, ""),
              withoutNull(peerURLs),
              withoutNull(clientURLs),
              requireNonNullElse(isLearner, false));
      OptionalInt limit = maxLearners == null ? OptionalInt.empty() : OptionalInt.of(maxLearners);
      return new Context(member, requireNonNullElse(isPromote, false), limit);
    }
  }

  private MemberJson() {}

  public static byte[] encode(Member member) {
    return encodeContext(new Context(member, false));
  }

  public static byte[] encodeContext(Context context) {
    JsonObject json = Json.tree(Fields.of(context));
    if (context.promote()) {
      // etcd writes this null, and Gson would omit it from a record.
      json.add("peerURLs", JsonNull.INSTANCE);
    }
    return json.toString().getBytes(StandardCharsets.UTF_8);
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
    return Json.parse(bytes, Fields.class).context();
  }

  /// @throws IllegalArgumentException when `bytes` is not the JSON of a member
  public static Member decode(byte[] bytes) {
    return decodeContext(bytes).member();
  }

  /// The response to `GET /members` (CLUS-115).
  public static String encodeList(List<Member> members) {
    return Json.forHttp(members.stream().map(each -> Fields.of(new Context(each, false))).toList());
  }

  /// @throws IllegalArgumentException when `bytes` is not a JSON array of members
  public static List<Member> decodeList(byte[] bytes) {
    return withoutNull(Arrays.asList(Json.parse(bytes, Fields[].class))).stream()
        .map(fields -> fields.context().member())
        .toList();
  }

  /// Go writes an empty list as null.
  private static <T> List<T> withoutNull(@Nullable List<T> list) {
    if (list != null && list.contains(null)) {
      throw new IllegalArgumentException("not the JSON of a member: a list holds null");
    }
    return requireNonNullElse(list, List.of());
  }
}
