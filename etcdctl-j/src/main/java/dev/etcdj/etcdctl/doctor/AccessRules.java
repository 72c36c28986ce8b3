package dev.etcdj.etcdctl.doctor;

import dev.etcdj.etcdctl.doctor.Finding.Kind;
import dev.etcdj.etcdctl.doctor.Finding.Severity;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.text.SafeText;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Finds clients that are locked out: by their password, their permissions or their certificate.
final class AccessRules {
  /// A person who mistypes a password or a file name stays below these.
  private static final int MIN_DENIALS = 5;
  private static final int MIN_HANDSHAKES = 3;

  private final NextSteps next;

  AccessRules(NextSteps next) {
    this.next = next;
  }

  List<Finding> check(List<MemberCheckup> members) {
    return members.stream()
        .flatMap(member -> Stream.of(logins(member), permissions(member), certificates(member)))
        .flatMap(Optional::stream)
        .toList();
  }

  private Optional<Finding> logins(MemberCheckup member) {
    long failed = member.calls(Set.of("Authenticate"), "InvalidArgument"::equals);
    return Finding.ifAny(
        Severity.WARNING,
        Kind.REFUSED_LOGINS,
        member.name(),
        member.name() + " refuses logins.",
        failed < MIN_DENIALS
            ? List.of()
            : List.of(
                member.lately(
                    Units.count(failed) + " logins failed because of the name or the password")),
        next.after("you have given the client a valid name and password"));
  }

  /// An expired token is routine: the client logs in again. So `Unauthenticated` does not count.
  private Optional<Finding> permissions(MemberCheckup member) {
    long denied = member.calls(MemberCheckup.DATA_METHODS, "PermissionDenied"::equals);
    return Finding.ifAny(
        Severity.WARNING,
        Kind.PERMISSION_DENIED,
        member.name(),
        member.name() + " denies requests that have no permission.",
        denied < MIN_DENIALS
            ? List.of()
            : List.of(member.lately("it denied " + Units.count(denied) + " requests")),
        next.ranking(member, "top --by user", "grant the permission, or stop the client"));
  }

  private Optional<Finding> certificates(MemberCheckup member) {
    return Finding.ifAny(
        Severity.WARNING,
        Kind.REFUSED_CERTIFICATES,
        member.name(),
        "Connections to " + member.name() + " fail because of a certificate.",
        member.increases("etcdj_tls_certificate_failures_total").entrySet().stream()
            .filter(failed -> failed.getValue() >= MIN_HANDSHAKES)
            .map(
                failed ->
                    member.lately(
                        "%s TLS handshakes failed on its %s port"
                            .formatted(
                                Units.count(failed.getValue()),
                                SafeText.of(failed.getKey().getOrDefault("endpoint", "")))))
            .toList(),
        next.after("you have replaced it; search the member's log for \"rejected connection\""));
  }
}
