package dev.etcdj.etcdctl.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// Guarantee: a printed command connects as its caller did, holds no secret, and never has a flag
/// whose variable is set.
class CommandLinesTest {
  @Test
  void repeatsConnectionFlagsWithoutSecrets() {
    assertEquals(
        "etcdctl-j --cacert='my ca' --endpoints=a:1,b:2 --user=app du",
        CommandLines.of(
                Map.of(
                    "endpoints",
                    "a:1,b:2",
                    "cacert",
                    "my ca",
                    "user",
                    "app:se:cret",
                    "window",
                    "1s"),
                Map.of())
            .ctl("du"));
    assertEquals(
        "etcdctl-j --auth-jwt-token=\"$TOKEN\" du",
        CommandLines.of(Map.of("auth-jwt-token", "secret", "password", "secret"), Map.of())
            .ctl("du"));
  }

  @Test
  void overridesVariablesWithVariables() {
    CommandLines commands =
        CommandLines.of(Map.of(), Map.of("ETCDCTL_ENDPOINTS", "a:1", "ETCDCTL_PASSWORD", "secret"));
    assertEquals("etcdctl-j du", commands.ctl("du"));
    assertEquals(
        "ETCDCTL_ENDPOINTS=http://m2:2379 ETCDCTL_PASSWORD='' etcdctl-j --user=root defrag",
        commands.asRoot().at(List.of(new Readings(2).checkup())).ctl("defrag"));
  }

  @Test
  void discoveryDoesNotReplaceAChosenMember() {
    assertEquals(
        "etcdctl-j --endpoints=http://m2:2379 defrag",
        CommandLines.of(Map.of("discovery-srv", "example.org"), Map.of())
            .at(List.of(new Readings(2).checkup()))
            .ctl("defrag"));
  }
}
