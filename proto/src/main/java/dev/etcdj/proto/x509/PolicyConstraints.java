package dev.etcdj.proto.x509;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Certificate policies along a chain (RFC 5280 §6.1). etcd asks for no particular policy, so the
/// only question is whether one is left at the leaf when a CA requires that. The deepest level of
/// the RFC's policy tree is enough to answer it.
final class PolicyConstraints {
  private static final String ANY = "2.5.29.32.0";

  private PolicyConstraints() {}

  /// @param chain from the leaf to the root, whose own policies do not count
  static boolean areMet(List<ParsedCertificate> chain) {
    if (chain.size() == 1) {
      return true;
    }
    int explicit = chain.size();
    int mapping = chain.size();
    int any = chain.size();
    Set<String> expected = Set.of(ANY);
    for (int i = chain.size() - 2; i > 0; i--) {
      ParsedCertificate ca = chain.get(i);
      Extensions own = ca.extensions;
      boolean selfIssued = ca.subject.equals(ca.issuer);
      Map<String, Set<String>> level = new HashMap<>();
      for (String policy : valid(expected, own.policies, any > 0 || selfIssued)) {
        level.put(policy, Set.of(policy));
      }
      for (var mapped : own.policyMappings.entrySet()) {
        if (mapping == 0) {
          level.remove(mapped.getKey());
        } else if (mapped.getKey().equals(ANY) || mapped.getValue().contains(ANY)) {
          return false;
        } else if (level.containsKey(mapped.getKey()) || level.containsKey(ANY)) {
          level.put(mapped.getKey(), mapped.getValue());
        }
      }
      expected = new HashSet<>();
      level.values().forEach(expected::addAll);
      int step = selfIssued ? 0 : 1;
      explicit = Math.clamp(explicit - step, 0, own.requireExplicitPolicy);
      mapping = Math.clamp(mapping - step, 0, own.inhibitPolicyMapping);
      any = Math.clamp(any - step, 0, own.inhibitAnyPolicy);
    }
    Extensions leaf = chain.getFirst().extensions;
    boolean required = explicit <= 1 || leaf.requireExplicitPolicy == 0;
    return !required || !valid(expected, leaf.policies, any > 0).isEmpty();
  }

  /// The policies that remain valid at a certificate which asserts `asserted`.
  private static Set<String> valid(Set<String> expected, Set<String> asserted, boolean anyCounts) {
    Set<String> valid = new HashSet<>();
    for (String policy : asserted) {
      if (!policy.equals(ANY) && (expected.contains(policy) || expected.contains(ANY))) {
        valid.add(policy);
      }
    }
    if (anyCounts && asserted.contains(ANY)) {
      valid.addAll(expected);
    }
    return valid;
  }
}
