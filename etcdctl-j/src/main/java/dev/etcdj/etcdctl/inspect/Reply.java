package dev.etcdj.etcdctl.inspect;

import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.text.SafeText;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// One member's response, or the error that came instead. Exactly one of the two is null.
public record Reply<T>(MemberInspector member, @Nullable T value, @Nullable EtcdException error) {
  /// Asks `member`, and keeps its error instead of throwing it.
  public static <T> Reply<T> of(MemberInspector member, Function<MemberInspector, T> question) {
    try {
      return new Reply<>(member, question.apply(member), null);
    } catch (EtcdException e) {
      return new Reply<>(member, null, e);
    }
  }

  /// Returns the response.
  ///
  /// @throws EtcdException if there is none
  public T get() {
    if (error != null) {
      throw error;
    }
    return Objects.requireNonNull(value);
  }

  /// Returns the response, or `fallback` if there is none.
  public T orElse(T fallback) {
    return value == null ? fallback : value;
  }

  /// Whether the member responded without an error.
  public boolean isOk() {
    return error == null;
  }

  /// Whether the member does not have the call: it is etcd, a proxy or an earlier etcd-j.
  public boolean isUnsupported() {
    return error != null && error.code() == RpcError.Code.UNIMPLEMENTED;
  }

  /// Whether the user may not make the call.
  public boolean isDenied() {
    return error != null
        && (error.code() == RpcError.Code.PERMISSION_DENIED
            || error.text().endsWith(RpcError.PERMISSION_DENIED.text())
            || error.text().endsWith(RpcError.USER_EMPTY.text()));
  }

  /// Returns why there is no response; empty if there is one.
  public String problem() {
    if (error == null) {
      return "";
    }
    return isUnsupported()
        ? "this server does not report it (etcd, a proxy, or an earlier etcd-j)"
        : SafeText.of(
            error.code() == RpcError.Code.UNAVAILABLE ? error.text() : ErrorText.of(error));
  }

  /// Returns a sentence for each distinct problem, with the members that have it.
  ///
  /// @param subject what was asked for, such as `slow requests`
  public static List<String> missing(String subject, List<? extends Reply<?>> replies) {
    Map<String, List<String>> members = new LinkedHashMap<>();
    for (Reply<?> reply : replies) {
      if (!reply.isOk()) {
        String problem = reply.problem() + (reply.isDenied() ? "; only root may read this" : "");
        members.computeIfAbsent(problem, _ -> new ArrayList<>()).add(reply.member.name());
      }
    }
    return members.entrySet().stream()
        .map(
            entry ->
                "No %s from %s: %s."
                    .formatted(subject, String.join(", ", entry.getValue()), entry.getKey()))
        .toList();
  }
}
