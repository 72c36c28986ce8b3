package dev.etcdj.server.admission.quota;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.server.admission.quota.QuotaFile.Limit;
import dev.etcdj.server.admission.quota.QuotaFile.Resource;
import dev.etcdj.server.config.ConfigException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: a quota file means what its author sees, or is refused with the cause.
class QuotaFileTest {
  @TempDir Path folder;

  private QuotaFile read(String yaml) throws Exception {
    return QuotaFile.read(Files.writeString(folder.resolve("quotas.yaml"), yaml));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "live-bytes: 512MiB | 536870912",
        "live-bytes: 1.5 GB | 1500000000",
        "live-bytes: 2\u00a0Gi | 2147483648",
        "live-bytes: 1.048576e+06 | 1048576",
        "Keys: 100k | 100000",
        "keys: 1.5M | 1500000",
        "keys: 1,000,000 | 1000000",
        "keys: 10_000 | 10000",
        "keys: 010 | 10",
        "keys: 0 | 0",
        "write-bytes-per-second: 1 MiB/s | 1048576",
      })
  void amountsAreReadAsPeopleTypeThem(String line, long amount) throws Exception {
    QuotaFile file = read("quotas:\n- prefix: /a/\n  mode: enforce\n  " + line);
    assertEquals(amount, file.limits().getFirst().amount());
  }

  @ParameterizedTest
  @CsvSource({"UTF-8", "UTF-16LE"})
  void aPrefixMayHaveAnObservedAndAnEnforcedLimit(Charset charset) throws Exception {
    String yaml =
        "\ufeffquotas:\r\n- {prefix: 007, mode: Observe, keys: 1}\r\n"
            + "- {prefix: '007', mode: enforce, keys: 2}\r\n";
    ByteString prefix = ByteString.copyFromUtf8("007");
    assertEquals(
        List.of(
            new Limit(prefix, Resource.KEYS, 1, false), new Limit(prefix, Resource.KEYS, 2, true)),
        QuotaFile.read(Files.writeString(folder.resolve("quotas.yaml"), yaml, charset)).limits());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "'' | the file is empty; write quotas: [] for no quotas",
        "quota: [] | did you mean quotas?",
        "quotas: | the file has no list; write quotas: [] for no quotas",
        "quotas: {prefix: a} | quotas must be a list",
        "quotas: [{prefix: , keys: 1}] | entry 1 has no prefix; write prefix: \"\" for all keys",
        "quotas: [{prefix: /a/*}] | is not a pattern; remove the *",
        "quotas: [{prefix: “/a/”}] | has typographic quotes; use plain ones",
        "quotas: [{prefix: a, keys: 1}] | prefix \"a\" needs mode: enforce or mode: observe",
        "quotas: [{prefix: a, mode: enforce}] | needs a limit: live-bytes, keys, write-bytes-per-second",
        "quotas: [{prefix: a, live_bytes: 1}] | did you mean live-bytes?",
        "quotas: [{prefix: a, mode: enforce, keys: 1.000}] | such as 5000, 100k or 2M",
        "quotas: [{prefix: a, mode: enforce, keys: -1}] | such as 5000, 100k or 2M",
        "quotas: [{prefix: a, mode: enforce, keys: }] | such as 5000, 100k or 2M",
        "quotas: [{prefix: a, mode: enforce, live-bytes: \"1,5GB\"}] | 512MiB, 1.5GiB or 2GB",
        "quotas: [{prefix: a, mode: enforce, write-bytes-per-second: 0}] | leave it out for no limit",
        "quotas: [&q {prefix: a, mode: enforce, keys: 1}, *q] | given twice with the mode enforce",
      })
  void aFaultIsNamed(String yaml, String fault) {
    String message = assertThrows(ConfigException.class, () -> read(yaml)).getMessage();
    assertTrue(message.startsWith("--prefix-quota-file ") && message.endsWith(fault), message);
  }
}
