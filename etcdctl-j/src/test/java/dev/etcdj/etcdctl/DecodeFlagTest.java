package dev.etcdj.etcdctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonPrimitive;
import dev.etcdj.etcdctl.decode.DocumentText;
import org.junit.jupiter.api.Test;

/// Guarantee: `get` and `watch` print every pair with `--decode`, whatever its value is.
class DecodeFlagTest {
  @Test
  void anEmptyValueIsOneDocument() {
    assertEquals("\"\"\n", DocumentText.yaml(new JsonPrimitive("")));
  }

  @Test
  void printsObjectsTextsAndEncryptedValues() {
    try (TestServer server = TestServer.startAnother()) {
      run(server, "put d/a {\"kind\":\"A\"}");
      run(server, "put d/b\n \033[2J");
      run(server, "put d/c k8s:enc:aescbc:v1:one:xyz");
      assertEquals(
          """
          ---
          # d/a (revision 2, JSON)
          kind: A
          ---
          # d/b\\n (revision 3)
          "\\e[2J"
          ---
          # d/c (revision 4, encrypted)
          # The API server has encrypted this value with aescbc:v1 and the key one.
          """,
          run(server, "get --decode --prefix d/"));
      assertEquals(
          "{\"kind\":\"A\"}\n", run(server, "get --decode d/a --print-value-only -w json"));
      for (String flag : new String[] {"-w fields", "--keys-only", "--count-only", "--hex"}) {
        assertTrue(run(server, "get --decode d/a " + flag).startsWith("Error: --decode"), flag);
      }

      // The failing program ends each watch after its first response.
      run(server, "del d/a");
      String watch = "watch --decode d/a --rev 5 --prev-kv";
      String yaml = run(server, watch + " -- false");
      assertTrue(
          yaml.startsWith(
              "---\n# PREVIOUS d/a (revision 2, JSON)\nkind: A\n---\n# DELETE d/a (revision 5)\n"),
          yaml);
      String json = run(server, watch + " -w json -- false");
      assertTrue(
          json.contains("\"value\":{\"kind\":\"A\"},\"version\":1},\"type\":\"DELETE\"}\n"), json);
    }
  }

  private static String run(TestServer server, String line) {
    return RunningCommand.run(server, "--dial-timeout=60s --command-timeout=60s " + line);
  }
}
